// Package tables tests the program in SLUICE_BIN with Iceberg and Delta tables, next to other implementations.
//
// TestHistories and the test of credentials need only Go: their catalog runs in the process of the test. The other
// tests compare Sluice with Spark, Iceberg's Java library, pyiceberg, deltalake and Trino. Most of them run a script
// check_*.py. They need Python and a JDK 17 or 21; the test on S3 and Trino need micromamba, and the test of kills
// bin/minio.
//
// The scripts check_*_turns.py play the short histories of turns.py, in which another engine changes the files that
// Sluice has just written. `make table-histories` plays many of them.
//
// The package row_histories compares deletes, upserts and jobs with --unique-by with a model in DuckDB, in tables and
// in plain files. TestRowHistories runs it with the Python of python/.venv, and `make row-histories` with many seeds.
// In catalogs in SQLite and PostgreSQL, it also kills jobs while pyiceberg commits.
//
// The package from_spark runs each call of docs/guides/from-spark.md in PySpark, next to its translation. It uses
// the newest Spark that Delta supports, and the Spark of the other tests only for Iceberg.
//
// The package in_glue checks Hive tables in Glue next to Trino. Its Glue is moto, behind a wrapper that adds limits and
// faults. TestGlue runs each of its checks as a subtest.
//
// TestUnevenData starts Spark and Trino for python/tests/uneven. TestUnevenMemory runs its check of the memory limit.
//
// The directory kit has what the scripts share:
//
//	kit.py, Host.java                  Iceberg's reference catalog and Spark, in one JVM on loopback
//	make_tables.py, reading_tables.py  small tables on which a compaction or a reader can return wrong rows
//	judge.py                           compacts each of these tables, and compares rows, commits and files
//	trino_client.py                    runs a statement on Trino
//	audit.py                           compares the metadata of new files with their content
//
// Jars, Python packages, SeaweedFS, Trino and the tables of the kit are installed once, in sluice/tables in the user's
// cache directory. They take 3 GB. The directory can be removed while no test runs.
//
// Flags select a smaller or a longer run:
//
//	go test ./tables -v -run 'TestJudge$' -tables 'delta_*'
//	go test ./tables -timeout 3h -java-histories 200 -delta-histories 10 -commits 60 -kill-stride 1
package tables
