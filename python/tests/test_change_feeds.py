# sluice:part python
"""The recipes of the manual, on the files that the sources of change feeds write."""

from __future__ import annotations

from pathlib import Path

import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from deltalake import DeltaTable, write_deltalake

import sluice


@pytest.mark.filterwarnings("error::sluice.SluiceWarning")
@pytest.mark.parametrize("changes_keys", [False, True])
def test_a_copy_follows_the_change_feed_of_a_delta_table(tmp_path: Path, out: Path, changes_keys: bool) -> None:
    source, zone = tmp_path / "source", tmp_path / "zone"
    zone.mkdir()

    def apply_since(version: int) -> None:
        changes = pl.DataFrame(DeltaTable(source).load_cdf(starting_version=version))
        if changes_keys:
            changes = changes.with_columns(pl.col("_change_type").replace("update_preimage", "delete"))
        # The feed promises no order, so this is the one in which the wrong row comes last.
        changes = changes.sort("_commit_version", "_change_type", descending=True)
        pq.write_table(changes.to_arrow(), zone / f"{version}.parquet")
        sluice.repartition(
            zone,
            out,
            new=True,
            settle="0s",
            mode="upsert",
            unique_by="id",
            newest_by=["_commit_version", "_change_type"],
            where="_change_type <> 'update_preimage'",
            delete_where="_change_type = 'delete'",
        )
        assert sorted(pl.read_parquet(out).select("id", "city").rows()) == sorted(pl.read_delta(str(source)).rows())

    rows = pa.table({"id": [1, 2, 3], "city": ["Graz", "Linz", "Enns"]})
    write_deltalake(source, rows, configuration={"delta.enableChangeDataFeed": "true"})
    DeltaTable(source).update(predicate="id = 1", new_values={"city": "Wels"})
    apply_since(0)
    DeltaTable(source).delete("id = 2")
    apply_since(2)
    write_deltalake(source, pa.table({"id": [1, 4, 5], "city": ["Ried", "Lech", "Hard"]}), mode="overwrite")
    DeltaTable(source).update(updates={"id": "id + 1"} if changes_keys else {"city": "upper(city)"})
    apply_since(3)
