"""The rows of huge.py, and a bucket that keeps only the footer of each new file once DuckDB has checked it."""

from __future__ import annotations

import contextlib
import itertools
import os
import queue
import random
import re
import struct
import threading
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq

from filestore import FileBucket
from largejobs import INPUT, OUTPUT, sql_list
from measure import BenchError
from s3memory import NAME, Answer, Extent, Request, element, etag_of
from scaledata import pad_to_one_size

# Random bytes cannot be compressed, and wide rows take little CPU time for each GB.
PAYLOAD_BYTES, FILE_ROWS, GROUP_ROWS = 1000, 64_000, 8000
# The twenty files repeat each id, so only the name of the input file makes a key unique.
KEY = ["source", "id"]
MAGIC = b"PAR1"
MASK = 0xFFFFFFFF
BATCH_FILES, BATCH_SECONDS = 200, 2
# An odd factor gives different rows different ids, and scatters them so that a sort has to move every row.
SCATTER = 2_654_435_761


def write_originals(directory: Path, count: int, rows: int) -> list[Path]:
    directory.mkdir()
    files = [directory / f"{number:04}.parquet" for number in range(count)]
    for number, file in enumerate(files):
        noise = pa.py_buffer(random.Random(number).randbytes(rows * PAYLOAD_BYTES))
        payload = pa.FixedSizeBinaryArray.from_buffers(pa.binary(PAYLOAD_BYTES), rows, [None, noise]).cast(pa.binary())
        ids = [row * SCATTER % (1 << 31) for row in range(number * rows, (number + 1) * rows)]
        table = pa.table({"id": pa.array(ids, pa.int32()), "payload": payload})
        pq.write_table(table, file, GROUP_ROWS, compression="none", use_dictionary=False, write_statistics=["id"])
    pad_to_one_size(files)
    return files


def murmur3(text: str) -> int:
    """Spark's hash of a text. It differs from the usual Murmur3 in taking each of the last bytes as a word."""
    data, state = text.encode(), 42
    for word in struct.unpack(f"<{len(data) // 4}I{len(data) % 4}b", data):
        word = word * 0xCC9E2D51 & MASK
        state ^= (word << 15 | word >> 17) * 0x1B873593 & MASK
        state = (state << 13 | state >> 19) * 5 + 0xE6546B64 & MASK
    state ^= len(data)
    state = (state ^ state >> 16) * 0x85EBCA6B & MASK
    state = (state ^ state >> 13) * 0xC2B2AE35 & MASK
    return state ^ state >> 16


# The same steps for the integer id, with the hash of the source as the seed. Each step reads the last one's result as h.
ID_STEPS = [
    "id::ubigint * 3432918353::ubigint",
    "(h << 15) | (h >> 17)",
    "xor(seed, h * 461845907::ubigint)",
    "(h << 13) | (h >> 19)",
    "xor(h * 5::ubigint + 3864292196::ubigint, 4::ubigint)",
    "xor(h, h >> 16) * 2246822507::ubigint",
    "xor(h, h >> 13) * 3266489909::ubigint",
    "xor(h, h >> 16)",
]


@dataclass(frozen=True)
class Checked:
    """What DuckDB has found in a file."""

    rows: int
    hash: int
    partitions: tuple[int, int]  # the lowest and the highest one to which a row belongs
    ids: tuple[int, int]  # the lowest and the highest
    in_order: bool  # of the ids


class CheckingBucket(FileBucket):
    """Serves links to some files as the input."""

    def __init__(self, directory: Path, originals: list[Path], size: float, partitions: int = 1) -> None:
        super().__init__(directory)
        self.partitions = partitions
        self.unchecked: queue.SimpleQueue[Path] = queue.SimpleQueue()
        self.checked: dict[Path, Checked] = {}
        self.whole: set[str] = set()  # the uploads whose last part has arrived
        self.upload_keys: dict[str, str] = {}
        self.db = duckdb.connect(config={"threads": 1})
        self.db.execute("create table links (source varchar, original varchar, seed ubigint)")
        self.size = 0
        links: list[tuple[str, str, int]] = []
        while self.size < size:
            key, file = f"{INPUT}{len(links):06}.parquet", originals[len(links) % len(originals)]
            self.link(key, file)
            self.size += file.stat().st_size
            links.append((f"s3://{NAME}/{key}", str(file), murmur3(f"s3://{NAME}/{key}")))
        self.db.executemany("insert into links values (?, ?, ?)", links)
        self.db.execute("create table contents as select filename as original, hash(id, payload) as content "
                        f"from read_parquet({sql_list(originals)})")
        query = "select count(*), sum(hash(source, content)) from contents join links using (original)"
        [self.expected] = self.db.execute(query).fetchall()

    def about_object(self, request: Request) -> Answer:
        answer = super().about_object(request)
        if isinstance(request.body, Extent):
            self.unchecked.put(request.body.path)
        return answer

    def about_upload(self, request: Request) -> Answer:
        """A job completes its uploads only at its end, which is too late for the disk. So a file is checked as soon as its
        parts have no gap and end as Parquet does."""
        if "uploads" in request.query and request.method == "GET":
            return self.open_uploads(request.query.get("prefix", ""))
        name = request.query.get("uploadId", "")
        if request.method == "PUT" and name in self.whole:  # a repeated request
            return Answer("part", 200, headers={"ETag": etag_of(request.body)})
        answer = super().about_upload(request)
        if answer.kind == "create":
            self.upload_keys[next(reversed(self.uploads))] = request.key
        if answer.kind == "part":
            parts = self.uploads[name].parts
            if len(parts) == max(parts) and b"".join(bytes(parts[n][-4:]) for n in sorted(parts)[-2:]).endswith(MAGIC):
                file = super().join([parts[number] for number in sorted(parts)])
                self.uploads[name].parts = {1: file}
                self.whole.add(name)
                self.unchecked.put(file.path)
        return answer

    def open_uploads(self, prefix: str) -> Answer:
        """A job lists them to abort those of lost attempts."""
        found = sorted((self.upload_keys[name], name) for name in self.uploads if self.upload_keys[name].startswith(prefix))
        items = b"".join(element("Upload", Key=key, UploadId=name) for key, name in found)
        return Answer("list", 200, element("ListMultipartUploadsResult", items, IsTruncated="false"))

    @contextlib.contextmanager
    def checking(self) -> Iterator[Future[None]]:
        """Checks new files in a thread. The future is done before the end of the block only if that has failed."""
        ended = threading.Event()

        def check_until_ended() -> None:
            while not ended.wait(BATCH_SECONDS):
                self.check_new_files()

        with ThreadPoolExecutor(1) as thread:
            try:
                yield (checks := thread.submit(check_until_ended))
            finally:
                ended.set()
        checks.result()

    def check_new_files(self) -> None:
        while not self.unchecked.empty():
            files = [self.unchecked.get() for _ in range(min(self.unchecked.qsize(), BATCH_FILES))]
            query = (f"select filename, file_row_number, id, seed, hash(source, hash(id, payload)) as content, 0 as h "
                     f"from read_parquet({sql_list(files)}) left join links using (source)")
            for step in ID_STEPS:
                query = f"select * replace (({step}) & {MASK}::ubigint as h) from ({query})"
            n = self.partitions
            partition = f"((h::bigint - (h >> 31)::bigint * {1 << 32}) % {n} + {n}) % {n}"
            query = f"select filename, file_row_number, id, content, {partition} as p from ({query})"
            query = ("select filename, count(*), sum(content), (min(p), max(p)), (min(id), max(id)), "
                     f"list(id order by file_row_number) = list(id order by id) from ({query}) group by filename")
            for file, *found in self.db.execute(query).fetchall():
                self.checked[Path(file)] = Checked(*found)
            for file in files:
                keep_only_footer(file)

    def committed(self) -> dict[str, Checked]:
        """Compares the committed files with the input, and returns them in order. Lost attempts have committed none."""
        self.check_new_files()
        files = {}
        for key, body in sorted(self.data_files(OUTPUT).items()):
            if body.path not in self.checked:
                raise BenchError(f"{key} is committed, but has not arrived as a whole file")
            files[key] = self.checked[body.path]
        found = sum(file.rows for file in files.values()), sum(file.hash for file in files.values())
        if found != self.expected:
            raise BenchError(f"the count and the hash of the rows are {found} instead of {self.expected}")
        return files

    def check_hashed(self) -> set[int]:
        """Checks the output of a job with hash partitions, and returns these."""
        partitions = set()
        for key, found in self.committed().items():
            number = re.match(OUTPUT + r"part-(\d+)", key)
            if not number or set(found.partitions) != {int(number[1])}:
                raise BenchError(f"{key} does not contain only rows of its partition: {found}")
            partitions.add(int(number[1]))
        return partitions

    def check_sorted(self) -> None:
        """Checks the output of a global sort by id."""
        files = self.committed()
        for key, found in files.items():
            if not found.in_order:
                raise BenchError(f"the rows of {key} are not in order")
        for before, after in itertools.pairwise(files):
            if files[before].ids[1] > files[after].ids[0]:
                raise BenchError(f"{before} has higher ids than {after}")


def keep_only_footer(path: Path) -> None:
    """Replaces a file by one with a hole before the footer, which the job reads back."""
    whole = Extent(path, 0, path.stat().st_size)
    footer = whole[-8 - int.from_bytes(bytes(whole[-8:-4]), "little"):]
    hollow = path.with_suffix(".hollow")
    with open(hollow, "wb") as file:
        file.write(MAGIC)
        file.seek(footer.start)
        file.write(bytes(footer))
    os.replace(hollow, path)
