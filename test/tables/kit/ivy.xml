<!-- The jars of the kit. Iceberg's runtime for Spark shades classes that the catalog needs unshaded, so each
     configuration has a class loader of its own. -->
<ivy-module version="2.0" xmlns:m="http://ant.apache.org/ivy/maven">
  <info organisation="kit" module="kit"/>
  <configurations>
    <conf name="catalog"/>
    <conf name="spark"/>
  </configurations>
  <dependencies>
    <dependency org="org.apache.iceberg" name="iceberg-core" rev="1.12.0" conf="catalog->default">
      <artifact name="iceberg-core" type="jar" ext="jar"/>
      <artifact name="iceberg-core" type="test-jar" ext="jar" m:classifier="tests"/>
    </dependency>
    <dependency org="org.eclipse.jetty.ee10" name="jetty-ee10-servlet" rev="12.1.12" conf="catalog->default"/>
    <dependency org="org.xerial" name="sqlite-jdbc" rev="3.53.2.1" conf="catalog,spark->default" transitive="false"/>
    <dependency org="org.postgresql" name="postgresql" rev="42.7.15" conf="spark->default" transitive="false"/>
    <dependency org="org.apache.iceberg" name="iceberg-spark-runtime-4.1_2.13" rev="1.12.0" conf="spark->default" transitive="false"/>
    <dependency org="io.delta" name="delta-spark_4.1_2.13" rev="4.4.1" conf="spark->default"/>
    <exclude org="org.apache.hadoop" conf="spark"/>
    <exclude org="org.apache.spark" conf="spark"/>
  </dependencies>
</ivy-module>
