import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.StringJoiner;
import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.StaticTableOperations;
import org.apache.iceberg.Table;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.hadoop.HadoopFileIO;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.types.Types;

/** For each path of a metadata file in its input, prints the rows of the table or an exception, and an empty line. */
public class Rows {
  public static void main(String[] args) throws Exception {
    Configuration conf = new Configuration();
    conf.set("fs.file.impl", "org.apache.hadoop.fs.RawLocalFileSystem");
    HadoopFileIO files = new HadoopFileIO(conf);
    BufferedReader paths = new BufferedReader(new InputStreamReader(System.in));
    for (String path = paths.readLine(); path != null; path = paths.readLine()) {
      try {
        print(new BaseTable(new StaticTableOperations(path, files), "table"));
      } catch (RuntimeException e) {
        e.printStackTrace();
        System.out.println(e.toString().replace('\n', ' '));
      }
      System.out.println();
    }
  }

  private static void print(Table table) throws Exception {
    try (CloseableIterable<Record> rows = IcebergGenerics.read(table).project(table.schema()).build()) {
      for (Record row : rows) {
        StringJoiner cells = new StringJoiner(" ");
        for (Types.NestedField column : table.schema().columns()) {
          cells.add(column.name() + "=" + row.getField(column.name()));
        }
        System.out.println(cells);
      }
    }
  }
}
