"""The kinds of columns. Each maps ids to values, so the ids determine how often and in which order values repeat."""

from __future__ import annotations

import functools
import random
from collections.abc import Callable

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

Ids = npt.NDArray[np.int64]
# The second argument is from 1 to 8. It scales the length of texts and lists.
Kind = Callable[[Ids, int], pa.Array]

LATIN = "aeioubdklmnrst"
# Characters of two, three and four bytes, so that a shortened bound can end within one.
MULTIBYTE = "äöüßéжщю日本語東京😀🚀"


def scrambled(ids: Ids, salt: int = 0) -> Ids:
    """Returns a number of 63 bits for each id, with the finalizer of SplitMix64."""
    x = (ids + (salt << 48)).view(np.uint64) + np.uint64(0x9E3779B97F4A7C15)
    for shift, factor in (30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB):
        x = (x ^ x >> np.uint64(shift)) * np.uint64(factor)
    return ((x ^ x >> np.uint64(31)) >> np.uint64(1)).view(np.int64)


def joined(*parts: pa.Array | str) -> pa.Array:
    return pc.binary_join_element_wise(*parts, "")


def digits(ids: Ids) -> pa.Array:
    return pc.ascii_lpad(pa.array(ids).cast(pa.string()), 8, "0")


@functools.cache
def vocabulary(letters: str) -> pa.Array:
    rng = random.Random(letters)
    return pa.array("".join(rng.choices(letters, k=rng.randint(2, 9))) for _ in range(3000))


def word(ids: Ids, letters: str = LATIN) -> pa.Array:
    """Returns words of which some are much more frequent than others."""
    known = vocabulary(letters)
    return known.take((scrambled(ids) % len(known)) ** 2 // len(known))


def lists(ids: Ids, fewest: int, most: int, element: Callable[[Ids], pa.Array]) -> pa.Array:
    counts = fewest + scrambled(ids, 1) % (most - fewest + 1)
    offsets = np.concatenate([[0], np.cumsum(counts)])
    elements = np.repeat(ids * most - offsets[:-1], counts) + np.arange(offsets[-1])
    return pa.ListArray.from_arrays(pa.array(offsets, pa.int32()), element(elements))


def words(ids: Ids, fewest: int, most: int, separator: str = " ", letters: str = LATIN) -> pa.Array:
    return pc.binary_join(lists(ids, fewest, most, lambda elements: word(elements, letters)), separator)


def random_bytes(ids: Ids, count: int) -> npt.NDArray[np.uint8]:
    """Returns a row of bytes for each id. The count is a multiple of 4."""
    return np.stack([scrambled(ids, salt).astype(np.uint32) for salt in range(count // 4)], axis=1).view(np.uint8)


def binaries(rows: npt.NDArray[np.uint8]) -> pa.Array:
    return pa.Array.from_buffers(pa.binary(rows.shape[1]), len(rows), [None, pa.py_buffer(rows.tobytes())]).cast(pa.binary())


def uuids(ids: Ids, _: int) -> pa.Array:
    characters = np.frombuffer(b"0123456789abcdef", np.uint8)[random_bytes(ids, 36) & 15]
    characters[:, [8, 13, 18, 23]] = ord("-")
    return binaries(characters).cast(pa.string())


def decimals(unscaled: Ids, precision: int, scale: int) -> pa.Array:
    halves = np.stack([unscaled, unscaled >> 63], axis=1)
    return pa.Array.from_buffers(pa.decimal128(precision, scale), len(unscaled), [None, pa.py_buffer(halves)])


def structs(ids: Ids, length: int) -> pa.Array:
    fields = [pa.array(ids, mask=ids % 7 == 0), words(ids, 1, length), lists(ids, 0, 2, lambda e: pa.array(e / 4))]
    return pa.StructArray.from_arrays(fields, ["code", "label", "scores"])


def web_pages(ids: Ids, length: int) -> pa.Array:
    """Returns pages of 7 to 60 KB, most of which is the same menu."""
    menu = "".join(f'<li><a href="/{w}">{w.title()}</a></li>' for w in vocabulary(LATIN)[: 180 * length].to_pylist())
    return joined(f"<ul>{menu}</ul><p>", words(ids, 50 * length, 150 * length), "</p>")


def snapshots(ids: Ids, length: int) -> pa.Array:
    """Returns JSON documents of 8 to 64 KB. Those of consecutive ids differ in one entry of 20."""
    places = np.arange(150 * length)
    entries = ((ids[:, None] + places) // 20 * len(places) + places).ravel()
    texts = joined('{"', word(np.tile(places, len(ids))), '": "', uuids(entries, 1), '"}')
    offsets = pa.array(np.arange(len(ids) + 1) * len(places), pa.int32())
    return joined(
        '{"version": "', digits(ids), '", "items": [', pc.binary_join(pa.ListArray.from_arrays(offsets, texts), ", "), "]}"
    )


IDENTIFIERS: dict[str, Kind] = {
    "serial": lambda ids, _: pa.array(ids),
    "hash": lambda ids, _: pa.array(scrambled(ids) - 2**62),
    "uuid": uuids,
    "name": lambda ids, _: joined("device-", digits(ids)),
}
SCALARS: dict[str, Kind] = IDENTIFIERS | {
    "int": lambda ids, _: pa.array(ids - 50, pa.int32()),
    "flag": lambda ids, _: pa.array(scrambled(ids) % 3 == 0),
    "double": lambda ids, _: pa.array((ids - 50) / 100),
    "noise": lambda ids, _: pa.array(scrambled(ids) / 2**62 - 1),
    "float": lambda ids, _: pa.array(((ids - 50) / 8).astype(np.float32)),
    "price": lambda ids, _: decimals(ids - 50, 9, 2),
    "balance": lambda ids, _: decimals(scrambled(ids) - 2**62, 28, 6),
    "date": lambda ids, _: pa.array(ids % 30_000 - 50, pa.int32()).cast(pa.date32()),
    "time": lambda ids, _: pa.array((1_700_000_000 + ids) * 10**6 + scrambled(ids) % 10**6, pa.timestamp("us", "UTC")),
    "text": lambda ids, length: words(ids, 0, 4 * length),
    "multibyte": lambda ids, length: words(ids, 1, 2 * length, letters=MULTIBYTE),
    "url": lambda ids, length: joined("https://shop.example/order/", digits(ids), "/", words(ids, 1, 2 * length, "/")),
    "bytes": lambda ids, length: binaries(random_bytes(ids, 12 * length)),
}
NESTED: dict[str, Kind] = {
    "numbers": lambda ids, length: lists(ids, 0, 2 * length, lambda e: pa.array(e, mask=e % 11 == 0)),
    "tags": lambda ids, length: lists(ids, 0, length + 1, word),
    "struct": structs,
}
DOCUMENTS: dict[str, Kind] = {"html": web_pages, "snapshot": snapshots}
KINDS = SCALARS | NESTED | DOCUMENTS
