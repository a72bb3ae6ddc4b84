"""The intended changes since a release. Each one needs a line in CHANGELOG.md."""

from __future__ import annotations

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Change:
    """Keep both patterns narrow, because a change hides every difference that they match."""

    reason: str
    sign: str  # in what the new program has printed, in this step or an earlier one of the script
    difference: str  # the beginning of a line of the report

    def explains(self, difference: str, printed: str) -> bool:
        return bool(re.match(self.difference, difference) and re.search(self.sign, printed))


SINCE = {
    "3e04a460": [
        Change(
            "German numbers get the standard form when the delimiter changes",
            sign=r"get the standard form, such as 1234\.5",
            difference=r"duckdb\.csv \S+\.(hash|columns\.(euros|amount)\.)|json\.0\.content_hash",
        ),
        Change(
            "the receipt does not list the copied cells of a column as another column",
            sign='"content_hash"',
            difference=r"json\.\d+\.content_hash\.columns: \[.* became \[",
        ),
        Change(
            "an overwrite warns if it leaves less than a tenth of the rows",
            sign="overwrite replaces all rows, so check that the input is complete",
            difference="warnings: '' became 'data_removed'",
        ),
        Change(
            "the file of an empty dataset lies in a partition, so its partition column comes from the directory",
            sign=r'"rows_out": 0,[^{]*"files_out": 1,',
            difference=r"duckdb\.\w+ \S+\.(names|columns\.(shop|created_day)\.type):"
            r"|json\.0\.content_hash\.columns\.\d+\.name:",
        ),
    ],
}
