"""CPU seconds of profiles by kind of work.

usage: python bench/shares.py PROFILE...     each is a file of `perf record -F 499 -g -e cpu-clock`
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections import Counter

SAMPLES_PER_SECOND = 499

# The first pattern that matches the name of a function gives its kind.
KINDS = {
    "Snappy encoding": r"s2\.|snappy\.(encode|Encode|emit)",
    "Snappy decoding": r"snappy\.[dD]ecode",
    "checksums": r"crc32",
    "hashes": r"^spark\.|^contenthash",
    "copying": r"^runtime\.mem(move|clr)",
    "dictionaries": r"dictionary\)|recode|localize|\.pick$|aeshash|memeq|lookUp|maphash|coded(Page|Bounds)|closeCodes",
    "gathering": r"gather|prefetch|announce|appendRows|Gathering",
}


def kind(address: str, symbol: str) -> str:
    if address.startswith("ffff"):
        return "kernel"
    function = symbol.split("[go.shape")[0].split("/")[-1]
    return next((name for name, pattern in KINDS.items() if re.search(pattern, function)), "other")


def main(profiles: list[str]) -> None:
    for profile in profiles:
        command = ["perf", "script", "--hide-call-graph", "-F", "ip,sym", "-i", profile]
        lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
        samples = Counter(kind(*line.split(maxsplit=1)) for line in lines if line.strip())
        samples["all"] = samples.total()
        print(profile)
        for name in ("kernel", *KINDS, "other", "all"):
            print(f"  {name:16} {samples[name] / SAMPLES_PER_SECOND:5.1f}")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(sys.argv[1:])
