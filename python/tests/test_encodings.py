# sluice:part gate
"""Valid Parquet files with an encoding that Sluice lacks."""

from __future__ import annotations

from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from commands import run

SPLIT, ALP = 9, 10


def write(path: Path, encoding: int, listed: int) -> None:
    """Writes a file that states an encoding in the page header of x, and one in its footer."""
    rows = pa.table({"id": [1, 2], "x": [1.5, 2.5]})
    path.parent.mkdir(exist_ok=True)
    pq.write_table(rows, path, use_dictionary=False, use_byte_stream_split=["x"], compression="none")
    data, start = bytearray(path.read_bytes()), pq.read_metadata(path).row_group(0).column(1).data_page_offset
    data[data.index(bytes([0x15, 2 * SPLIT, 0x15, 6, 0x15, 6]), start) + 1] = 2 * encoding
    data[data.rindex(bytes([0x19, 0x25, 6, 2 * SPLIT])) + 3] = 2 * listed
    path.write_bytes(data)


@pytest.mark.parametrize(("encoding", "name"), [(ALP, "ALP"), (40, "number 40")])
def test_the_encoding_is_named_and_its_file_is_not_skipped(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, encoding: int, name: str
) -> None:
    monkeypatch.chdir(tmp_path)
    write(Path("in/part-0.parquet"), SPLIT, SPLIT)
    write(Path("in/part-1.parquet"), encoding, encoding)
    for line in [
        "repartition in --out o --on-bad-file skip",
        "repartition in --out o --new --settle 0s",
        "convert in o.csv",
        "head in",
        "compact in",
        "delete in --where 'x > 2'",
    ]:
        said = run(line, code=2)
        assert f"encoding {name}" in said, line
        assert "corrupt" not in said
    run("convert in ids.parquet --select id")
    assert pq.read_table("ids.parquet")["id"].to_pylist() == [1, 2, 1, 2]


def test_an_encoding_that_the_footer_lacks_is_damage(tmp_path: Path, out: Path) -> None:
    write(tmp_path / "in/a.parquet", SPLIT, SPLIT)
    write(tmp_path / "in/b.parquet", ALP, SPLIT)
    run(f"repartition {tmp_path}/in --out {out} --on-bad-file skip")
    assert pq.read_table(out).num_rows == 2
