"""Iceberg tables in SQLite or PostgreSQL. Sluice, pyiceberg and Spark each connect to the database themselves."""

import functools
import random
from pathlib import Path

import kit
from sqlalchemy import make_url
from turns_engines import spark

from . import data
from .data import Row
from .iceberg import Iceberg, Pyiceberg, catalog
from .outputs import Site
from .spark import Spark


@functools.cache
def connect_spark(name: str) -> None:
    properties = catalog(name).properties
    url = make_url(properties["uri"])
    if name == "sqlite":
        driver, settings = "org.sqlite.JDBC", {"uri": f"jdbc:sqlite:{url.database}"}
    else:
        driver, settings = "org.postgresql.Driver", {"uri": f"jdbc:postgresql://{url.host}:{url.port}/{url.database}"}
        settings |= {"jdbc.user": url.username, "jdbc.password": url.password}
    settings |= {"type": "jdbc", "warehouse": properties["warehouse"], "cache-enabled": "false"}
    spark().conf().set(f"spark.sql.catalog.{name}", "org.apache.iceberg.spark.SparkCatalog")
    for key, value in settings.items():
        spark().conf().set(f"spark.sql.catalog.{name}.{key}", value)
    kit.gateway().jvm.java.lang.Class.forName(driver, True, kit.gateway().entry_point.get("loader"))


class SqlIceberg(Iceberg):
    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        super().__init__(site, work, rng)
        self.partition_by = rng.choice([None, "p", "p", "v"])
        self.directory, self.writers = site.warehouse / "kit" / work.name, [Pyiceberg(self)]
        connect_spark(site.catalog)
        compaction = f"CALL {site.catalog}.system.rewrite_data_files('{self.name}', options => map('rewrite-all', 'true'))"
        self.spark = Spark(f"{site.catalog}.{self.name}", work, compaction)

    def create_by_pyiceberg(self) -> None:
        """Creates a table without partitions, in which a commit also removes an old metadata file."""
        properties = {"write.metadata.delete-after-commit.enabled": "true", "write.metadata.previous-versions-max": "2"}
        self.partition_by = None
        catalog(self.site.catalog).create_namespace_if_not_exists("kit")
        catalog(self.site.catalog).create_table(self.name, data.SCHEMA, properties=properties)

    def read_otherwise(self) -> list[Row]:
        return self.spark.read(None)[0]
