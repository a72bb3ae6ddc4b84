"""The options of each command. Written by `go test ./cmd/sluice -run TestPython -rewrite`; do not edit."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import date, timedelta
from typing import TYPE_CHECKING, Literal, TypedDict

from sluice._paths import Path

if TYPE_CHECKING:
    from typing import TypeAlias

Names: TypeAlias = "str | Iterable[str]"
Size: TypeAlias = "int | str"
"""A number of bytes, or a string such as "128MB" or "512MiB"."""
State: TypeAlias = "int | str | date"
"""A Delta version, an Iceberg snapshot id, tag or branch, or a time (in UTC unless it has a zone)."""
Time: TypeAlias = "str | timedelta"
"""A timedelta, or a string such as "30s", "2h" or "7d"."""
Storage: TypeAlias = "Mapping[str, object]"
"""The credentials, region and endpoint of an object store, with the same keys as in Polars and deltalake."""


class StoreOptions(TypedDict, total=False):
    """Settings for object stores, which are used instead of the ones in your environment."""

    storage_options: Storage | None


class TLSOptions(StoreOptions, total=False):
    """The PEM files for connecting to a cluster with TLS: its CA, and your certificate and private key."""

    tls_ca: Path | None
    tls_cert: Path | None
    tls_key: Path | None


class JobOptions(TLSOptions, total=False):
    """The options of `repartition`, `plan` and `run`."""

    name: str
    key: str
    single_file: bool
    catalog: str
    out_table: str
    as_of: State
    writer_time_zone: str
    expire_snapshots: Time
    clean_log: bool
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    exclude: Names
    new: bool
    read_list: Path | None
    from_now: bool
    changed: Literal["aside", "read"]
    duplicates: Literal["skip", "read"]
    settle: Time
    moved_from: Path | None
    again: bool
    as_they_are: Path | Iterable[Path]
    allow_loss: bool
    keep_options: bool
    base: Path | None
    prefer: Literal["path", "file"]
    drop_directory_names: bool
    file_name_column: str
    merge_schema: bool
    hive_types: Names
    select: Names
    where: str
    on_bad_file: Literal["fail", "skip"]
    limit: int
    plain_files: bool
    partition_by: Names
    by: Names
    n: int
    range_by: Names
    cluster_by: Names
    no_shuffle: bool
    sort_within: Names
    shuffle_rows: int
    rebalance: bool
    initial_partition_num: int
    min_partition_size: Size
    write_partition_columns: bool
    target_file_size: Size
    widen: bool
    replace_where: str
    unique_by: Names
    newest_by: Names
    delete_where: str
    refill: bool
    max_rows_per_file: int
    row_group_size: Size
    split_size: Size
    open_cost: Size
    mode: Literal["error", "append", "overwrite", "overwrite_partitions", "ignore", "upsert"]
    compression: Literal["keep", "zstd", "snappy", "gzip", "lz4", "none"]
    row_group_rows: int
    compression_level: int
    verify: Literal["rows", "content"]
    bloom_filter: Names
    delta: bool
    no_fsync: bool
    file_name: str
    spark_table: str
    file_buckets: Literal["keep", "ignore"]
    writers_per_task: int
    format: Literal["parquet", "csv", "ndjson", "arrow", "tsv", "json", "jsonl", "json-array", "delta"]
    input_format: Literal["parquet", "csv", "ndjson", "arrow", "avro", "tsv", "json", "jsonl"]
    schema: Path | None
    on_bad_record: Literal["fail", "skip", "null", "rescue"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    type: Names
    json_rows: str
    max_record_size: Size
    csv_bom: bool
    csv_out_delimiter: str
    buckets: int
    max_partition_values: int
    timeout: Time
    compact: bool
    compact_after: Time
    compact_busy: bool
    unify: bool
    drop_file_names: bool
    pool: str
    max_threads: int
    max_memory: Size
    max_scratch: Size
    replicas: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    wait: bool | Time
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class LayoutOptions(TLSOptions, total=False):
    """The options of `write_dataset` and `Writer`."""

    name: str
    key: str
    single_file: bool
    catalog: str
    out_table: str
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    drop_directory_names: bool
    merge_schema: bool
    select: Names
    where: str
    limit: int
    by: Names
    n: int
    range_by: Names
    cluster_by: Names
    no_shuffle: bool
    sort_within: Names
    shuffle_rows: int
    rebalance: bool
    initial_partition_num: int
    min_partition_size: Size
    write_partition_columns: bool
    target_file_size: Size
    widen: bool
    replace_where: str
    unique_by: Names
    newest_by: Names
    delete_where: str
    refill: bool
    max_rows_per_file: int
    row_group_size: Size
    split_size: Size
    open_cost: Size
    compression: Literal["keep", "zstd", "snappy", "gzip", "lz4", "none"]
    row_group_rows: int
    compression_level: int
    verify: Literal["rows", "content"]
    bloom_filter: Names
    delta: bool
    no_fsync: bool
    file_name: str
    spark_table: str
    file_buckets: Literal["keep", "ignore"]
    writers_per_task: int
    format: Literal["parquet", "csv", "ndjson", "arrow", "tsv", "json", "jsonl", "json-array", "delta"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    type: Names
    json_rows: str
    max_record_size: Size
    csv_bom: bool
    csv_out_delimiter: str
    buckets: int
    max_partition_values: int
    timeout: Time
    unify: bool
    drop_file_names: bool
    pool: str
    max_threads: int
    max_memory: Size
    max_scratch: Size
    replicas: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    wait: bool | Time
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class ConvertOptions(StoreOptions, total=False):
    """The options of `convert`."""

    name: str
    catalog: str
    as_of: State
    writer_time_zone: str
    exclude: Names
    allow_loss: bool
    base: Path | None
    prefer: Literal["path", "file"]
    file_name_column: str
    merge_schema: bool
    hive_types: Names
    select: Names
    where: str
    on_bad_file: Literal["fail", "skip"]
    limit: int
    plain_files: bool
    sort_within: Names
    shuffle_rows: int
    unique_by: Names
    newest_by: Names
    row_group_size: Size
    split_size: Size
    open_cost: Size
    mode: Literal["error", "append", "overwrite", "overwrite_partitions", "ignore", "upsert"]
    compression: Literal["keep", "zstd", "snappy", "gzip", "lz4", "none"]
    row_group_rows: int
    compression_level: int
    verify: Literal["rows", "content"]
    bloom_filter: Names
    delta: bool
    format: Literal["parquet", "csv", "ndjson", "arrow", "tsv", "json", "jsonl", "json-array", "delta"]
    input_format: Literal["parquet", "csv", "ndjson", "arrow", "avro", "tsv", "json", "jsonl"]
    schema: Path | None
    on_bad_record: Literal["fail", "skip", "null", "rescue"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    type: Names
    json_rows: str
    max_record_size: Size
    csv_bom: bool
    csv_out_delimiter: str
    timeout: Time
    max_threads: int
    max_memory: Size
    max_scratch: Size
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class QueryKeys(TLSOptions, total=False):
    """The options of `query` that a job file also accepts."""

    name: str
    key: str
    single_file: bool
    catalog: str
    out_table: str
    as_of: State
    writer_time_zone: str
    expire_snapshots: Time
    clean_log: bool
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    exclude: Names
    new: bool
    read_list: Path | None
    from_now: bool
    changed: Literal["aside", "read"]
    duplicates: Literal["skip", "read"]
    settle: Time
    moved_from: Path | None
    as_they_are: Path | Iterable[Path]
    prefer: Literal["path", "file"]
    drop_directory_names: bool
    file_name_column: str
    merge_schema: bool
    hive_types: Names
    select: Names
    on_bad_file: Literal["fail", "skip"]
    plain_files: bool
    partition_by: Names
    by: Names
    n: int
    range_by: Names
    cluster_by: Names
    sort_within: Names
    shuffle_rows: int
    write_partition_columns: bool
    target_file_size: Size
    widen: bool
    replace_where: str
    unique_by: Names
    newest_by: Names
    delete_where: str
    refill: bool
    max_rows_per_file: int
    row_group_size: Size
    mode: Literal["error", "append", "upsert", "overwrite", "overwrite_partitions", "ignore"]
    compression: Literal["keep", "zstd", "snappy", "gzip", "lz4", "none"]
    row_group_rows: int
    compression_level: int
    verify: Literal["rows", "content"]
    bloom_filter: Names
    delta: bool
    file_name: str
    file_buckets: Literal["keep", "ignore"]
    writers_per_task: int
    format: Literal["parquet", "csv", "ndjson", "arrow", "tsv", "json", "jsonl", "json-array", "delta"]
    input_format: Literal["parquet", "csv", "ndjson", "arrow", "avro", "tsv", "json", "jsonl"]
    schema: Path | None
    on_bad_record: Literal["fail", "skip", "null", "rescue"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    type: Names
    json_rows: str
    max_record_size: Size
    csv_bom: bool
    csv_out_delimiter: str
    timeout: Time
    compact: bool
    compact_after: Time
    compact_busy: bool
    unify: bool
    drop_file_names: bool
    pool: str
    max_threads: int
    max_memory: Size
    max_scratch: Size
    replicas: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    wait: bool | Time
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class CompactOptions(TLSOptions, total=False):
    """The options of `compact`."""

    name: str
    catalog: str
    writer_time_zone: str
    expire_snapshots: Time
    clean_log: bool
    remove_orphans: Time
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    where: str
    on_bad_file: Literal["fail", "leave", "skip"]
    cluster_by: Names
    sort_within: Names
    target_file_size: Size
    unique_by: Names
    newest_by: Names
    max_rows_per_file: int
    row_group_size: Size
    compression: Literal["keep", "zstd", "snappy", "gzip", "lz4", "none"]
    row_group_rows: int
    compression_level: int
    verify: Literal["rows", "content"]
    bloom_filter: Names
    delta: bool
    file_buckets: Literal["keep", "ignore"]
    writers_per_task: int
    date_format: str
    timestamp_format: str
    timeout: Time
    unify: bool
    drop_file_names: bool
    pool: str
    max_threads: int
    max_memory: Size
    max_scratch: Size
    replicas: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    wait: bool | Time
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class DeleteOptions(TLSOptions, total=False):
    """The options of `delete`."""

    name: str
    catalog: str
    writer_time_zone: str
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    merge_schema: bool
    input_format: Literal["parquet", "csv", "ndjson", "arrow", "avro", "tsv", "json", "jsonl"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    json_rows: str
    timeout: Time
    pool: str
    max_threads: int
    max_memory: Size
    max_scratch: Size
    replicas: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    execution: Literal["auto", "fused", "staged"]
    receipt: Path | None
    wait: bool | Time
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool


class KeepOptions(TLSOptions, total=False):
    """The options of `keep`, which runs one round."""

    catalog: str
    expire_snapshots: Time
    remove_orphans: Time
    assume_safe_writers: bool
    will_regenerate_manifest: bool
    exclude: Names
    on_bad_file: Literal["fail", "skip"]
    cluster_by: Names
    target_file_size: Size
    verify: Literal["rows", "content"]
    file_buckets: Literal["keep", "ignore"]
    timeout: Time
    compact_after: Time
    pool: str
    max_threads: int
    memory_limit: Size
    temp_dir: Path | Iterable[Path]
    temp_limit: Size
    temp_reserve: str
    threads: int
    slots: int
    duckdb: Path | None
    metrics_file: Path | None
    history: Path | None
    history_keep: Time
    dry_run: bool
    max_bytes: Size
    max_time: str
    older_than: str


class ReadOptions(StoreOptions, total=False):
    """The options of `read`."""

    catalog: str
    as_of: State
    writer_time_zone: str
    exclude: Names
    base: Path | None
    prefer: Literal["path", "file"]
    file_name_column: str
    hive_types: Names
    plain_files: bool
    input_format: Literal["parquet", "csv", "ndjson", "arrow", "avro", "tsv", "json", "jsonl"]
    schema: Path | None
    on_bad_record: Literal["fail", "skip", "null", "rescue"]
    csv_delimiter: str
    csv_quote: str
    csv_escape: str
    csv_no_header: bool
    csv_null: Names
    csv_one_line: bool
    date_format: str
    timestamp_format: str
    encoding: str
    csv_header: bool
    csv_skip_lines: int
    csv_comment: str
    decimal: str
    csv_boolean: str
    csv_trim: str
    type: Names
    json_rows: str
    max_record_size: Size
    csv_bom: bool
    memory_limit: Size
    threads: int


class VerifyOptions(ReadOptions, total=False):
    """The options of `verify`."""

    select: Names
    where: str
    csv_out_delimiter: str


# Options whose values are not split at commas.
WHOLE = {"as_they_are", "csv_null", "exclude", "temp_dir", "type"}

# Options whose values are paths.
PATHS = {
    "as_they_are",
    "base",
    "duckdb",
    "history",
    "matching",
    "metrics_file",
    "moved_from",
    "read_list",
    "receipt",
    "schema",
    "temp_dir",
    "tls_ca",
    "tls_cert",
    "tls_key",
}
