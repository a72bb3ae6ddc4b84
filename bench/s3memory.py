"""A bucket in memory that answers the requests of S3 which Sluice, Polars and deltalake send."""

from __future__ import annotations

import bisect
import email.utils
import hashlib
import re
import time
import uuid
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from xml.sax.saxutils import escape, unescape

NAME = "lake"
PAGE_KEYS = 1000
HIGHEST = "\U0010ffff"  # sorts after every character of a key


@dataclass(frozen=True)
class Extent:
    """Some bytes of a file, for bodies that are too large for memory."""

    path: Path
    start: int
    size: int

    def __len__(self) -> int:
        return self.size

    def __getitem__(self, part: slice) -> Extent:
        start, end, _ = part.indices(self.size)
        return Extent(self.path, self.start + start, max(end - start, 0))

    def __bytes__(self) -> bytes:
        with open(self.path, "rb") as file:
            file.seek(self.start)
            return file.read(self.size)


Body = bytes | Extent


@dataclass(frozen=True)
class Request:
    method: str
    key: str
    query: dict[str, str]
    headers: dict[str, str]  # with names in lower case
    body: Body

    def metadata(self) -> dict[str, str]:
        return {name: value for name, value in self.headers.items() if name.startswith("x-amz-meta-")}


@dataclass(frozen=True)
class Answer:
    kind: str  # of the request, for reports
    status: int
    body: Body = b""
    headers: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Object:
    body: Body
    etag: str
    modified: float
    metadata: dict[str, str]


@dataclass
class Upload:
    metadata: dict[str, str]
    parts: dict[int, Body] = field(default_factory=dict)


def element(tag: str, inner: bytes = b"", **fields: object) -> bytes:
    """An element of XML with some children that contain text, and then others."""
    children = "".join(f"<{name}>{escape(str(value))}</{name}>" for name, value in fields.items())
    return f"<{tag}>{children}".encode() + inner + f"</{tag}>".encode()


def refusal(kind: str, status: int, code: str) -> Answer:
    return Answer(kind, status, element("Error", Code=code))


def etag_of(body: Body) -> str:
    """A file never changes, so its name and size can stand for its bytes."""
    return f'"{hashlib.md5(body if isinstance(body, bytes) else repr(body).encode()).hexdigest()}"'


class Bucket:
    def __init__(self) -> None:
        self.objects: dict[str, Object] = {}
        self.keys: list[str] = []  # sorted
        self.uploads: dict[str, Upload] = {}

    def put(self, key: str, body: Body, metadata: dict[str, str] | None = None) -> str:
        if key not in self.objects:
            bisect.insort(self.keys, key)
        self.objects[key] = Object(body, etag_of(body), time.time(), metadata or {})
        return self.objects[key].etag

    def delete(self, key: str) -> None:
        if self.objects.pop(key, None):
            del self.keys[bisect.bisect_left(self.keys, key)]

    def join(self, parts: Sequence[Body]) -> Body:
        return b"".join(map(bytes, parts))

    def answer(self, request: Request) -> Answer:
        if "list-type" in request.query:
            return self.listing(request.query)
        if "delete" in request.query:
            return self.delete_many(bytes(request.body))
        if "uploads" in request.query or "uploadId" in request.query:
            return self.about_upload(request)
        return self.about_object(request)

    def page(self, prefix: str, delimiter: str, after: str, most: int) -> tuple[list[str], list[str], str]:
        """The objects and the directories of a page, and the text after which the next one begins, or ""."""
        keys: list[str] = []
        directories: list[str] = []
        while True:
            at = max(bisect.bisect_right(self.keys, after), bisect.bisect_left(self.keys, prefix))
            if at == len(self.keys) or not self.keys[at].startswith(prefix):
                return keys, directories, ""
            if len(keys) + len(directories) == most:
                return keys, directories, after
            name, found, _ = self.keys[at][len(prefix):].partition(delimiter or "\0")
            (directories if found else keys).append(prefix + name + found)
            after = prefix + name + (found + HIGHEST if found else "")

    def listing(self, query: dict[str, str]) -> Answer:
        after = bytes.fromhex(query.get("continuation-token", "")).decode() or query.get("start-after", "")
        most = min(int(query.get("max-keys", PAGE_KEYS)), PAGE_KEYS)
        keys, directories, after = self.page(query.get("prefix", ""), query.get("delimiter", ""), after, most)
        items = [self.entry(key) for key in keys] + [element("CommonPrefixes", Prefix=name) for name in directories]
        if after:
            items.append(f"<NextContinuationToken>{after.encode().hex()}</NextContinuationToken>".encode())
        return Answer("list", 200, element("ListBucketResult", b"".join(items), IsTruncated="true" if after else "false"))

    def entry(self, key: str) -> bytes:
        found = self.objects[key]
        modified = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(found.modified))
        return element("Contents", Key=key, Size=len(found.body), ETag=found.etag, LastModified=modified)

    def delete_many(self, body: bytes) -> Answer:
        keys = [unescape(key) for key in re.findall("<Key>(.*?)</Key>", body.decode())]
        for key in keys:
            self.delete(key)
        return Answer("delete", 200, element("DeleteResult", b"".join(element("Deleted", Key=key) for key in keys)))

    def about_upload(self, request: Request) -> Answer:
        """Uploads and their parts are not listed: only the recovery of a job needs that."""
        if "uploads" in request.query and request.method == "GET":
            return Answer("list", 200, element("ListMultipartUploadsResult", IsTruncated="false"))
        if "uploads" in request.query:
            name = uuid.uuid4().hex
            self.uploads[name] = Upload(request.metadata())
            return Answer("create", 200, element("InitiateMultipartUploadResult", UploadId=name))
        name = request.query["uploadId"]
        if name not in self.uploads or request.method == "GET":
            return refusal("upload", 404, "NoSuchUpload")
        if request.method == "PUT":
            self.uploads[name].parts[int(request.query["partNumber"])] = request.body
            return Answer("part", 200, headers={"ETag": etag_of(request.body)})
        upload = self.uploads.pop(name)
        if request.method == "DELETE":
            return Answer("abort", 204)
        etag = self.put(request.key, self.join([upload.parts[n] for n in sorted(upload.parts)]), upload.metadata)
        return Answer("complete", 200, element("CompleteMultipartUploadResult", ETag=etag))

    def about_object(self, request: Request) -> Answer:
        kind = request.method.lower()
        old, wanted = self.objects.get(request.key), request.headers.get("if-match")
        differs = old and wanted and wanted.strip('"') != old.etag.strip('"')
        if differs or (old and "if-none-match" in request.headers):
            return refusal(kind, 412, "PreconditionFailed")
        if not old and wanted:
            return refusal(kind, 404, "NoSuchKey")
        if request.method == "PUT":
            return Answer(kind, 200, headers={"ETag": self.put(request.key, request.body, request.metadata())})
        if request.method == "DELETE":
            self.delete(request.key)
            return Answer(kind, 204)
        return read(kind, old, request.headers.get("range")) if old else refusal(kind, 404, "NoSuchKey")


def read(kind: str, found: Object, span: str | None) -> Answer:
    """An object, or the bytes in a header Range."""
    headers = {"ETag": found.etag, "Last-Modified": email.utils.formatdate(found.modified, usegmt=True), **found.metadata}
    if not span:
        return Answer(kind, 200, found.body, headers)
    size = len(found.body)
    first, last = span.removeprefix("bytes=").split("-")
    start, end = (int(first), min(int(last or size) + 1, size)) if first else (max(size - int(last), 0), size)
    return Answer(kind, 206, found.body[start:end], {**headers, "Content-Range": f"bytes {start}-{end - 1}/{size}"})
