"""Reads Thrift's compact protocol, because pyarrow shows neither page headers nor page indexes."""

from __future__ import annotations

from typing import Any, BinaryIO

# The fields of a struct, by their numbers in parquet.thrift.
Struct = dict[int, Any]
TRUE, FALSE, BYTE, I16, I32, I64, DOUBLE, BINARY, LIST, SET, MAP, STRUCT = range(1, 13)


def read_unsigned(file: BinaryIO) -> int:
    result = 0
    for shift in range(0, 70, 7):
        (byte,) = file.read(1)
        result += (byte & 0x7F) << shift
        if byte < 0x80:
            return result
    raise ValueError(f"the number before byte {file.tell()} has more than 64 bits")


def read_value(file: BinaryIO, kind: int) -> Any:
    if kind in (I16, I32, I64):
        zigzag = read_unsigned(file)
        return (zigzag >> 1) ^ -(zigzag & 1)
    if kind == BINARY:
        return file.read(read_unsigned(file))
    if kind == STRUCT:
        return read_struct(file)
    if kind == LIST:
        count, element = divmod(file.read(1)[0], 16)
        return [read_value(file, element) for _ in range(read_unsigned(file) if count == 15 else count)]
    if kind in (TRUE, FALSE):
        return file.read(1)[0] == TRUE
    if kind == BYTE:
        return file.read(1)[0]
    raise ValueError(f"unexpected type {kind} before byte {file.tell()}")


def read_struct(file: BinaryIO, offset: int | None = None) -> Struct:
    if offset is not None:
        file.seek(offset)
    struct: Struct = {}
    number = 0
    while True:
        step, kind = divmod(file.read(1)[0], 16)
        if kind == 0:
            return struct
        number = number + step if step else read_value(file, I16)
        struct[number] = kind == TRUE if kind in (TRUE, FALSE) else read_value(file, kind)


def read_footer(file: BinaryIO) -> Struct:
    end = file.seek(-8, 2)
    return read_struct(file, end - int.from_bytes(file.read(4), "little"))
