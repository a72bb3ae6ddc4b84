"""Checks Hive tables in Glue through the binary, with Trino as the other reader and writer."""
