"""Plays the histories of some seeds on one kind of output. rowhistories_test.go starts the servers, and runs this."""

import argparse
import collections
import dataclasses
import random
import shutil
import sys
import traceback
from pathlib import Path

from .history import History
from .outputs import Output, Site

DATABASES = ["sqlite", "postgres"]
KINDS = ["directory", "bucket", "delta", "iceberg", *DATABASES, "spark-delta", "spark-iceberg"]


def new_output(kind: str, site: Site, work: Path, seed: int, rng: random.Random) -> Output:
    """Imports only the libraries that the kind needs, because each takes a second."""
    if kind in ("directory", "bucket"):
        from .plain import Bucket, Directory

        return (Directory if kind == "directory" else Bucket)(site, work, rng)
    if kind == "delta":
        from .delta import Delta

        return Delta(site, work, rng)
    if kind == "iceberg":
        from .iceberg import Iceberg

        return Iceberg(site, work, rng)
    if kind in DATABASES:
        from .sql import SqlIceberg

        return SqlIceberg(site, work, rng)
    from .spark import SparkDelta, SparkIceberg

    return (SparkDelta if kind == "spark-delta" else SparkIceberg)(site, work, rng, has_row_ids=seed % 2 == 1)


def play(kind: str, site: Site, seed: int, coverage: collections.Counter[str]) -> bool:
    """Reports whether the history agrees with the model. Otherwise it prints the steps."""
    work, rng = site.work / f"{kind.replace('-', '_')}_{seed}", random.Random(f"{kind} {seed}")
    work.mkdir()
    history = History(new_output(kind, site, work, seed, rng), work, rng, coverage)
    try:
        if kind.startswith("spark"):
            history.play(others=0.8)
        elif seed % 8 == 3:
            history.play_feed()
        elif seed % 8 in (1, 6):
            history.play_changes()
        else:
            history.play(others=0.35)
        if kind in DATABASES:
            from .races import finish

            finish(history)
    except Exception:  # a long run reports all its failures
        repetition = f"make row-histories OUTPUTS={kind} SEED={seed} HISTORIES=1"
        print(f"`{repetition}` has failed after:", *history.log, traceback.format_exc(), sep="\n")
        return False
    shutil.rmtree(work)
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kind", choices=KINDS)
    parser.add_argument("--seed", type=int, default=1, help="of the first history")
    parser.add_argument("--histories", type=int, default=1)
    for field in dataclasses.fields(Site):
        parser.add_argument(f"--{field.name}", type=field.type, required=True)
    options = parser.parse_args()
    site = Site(**{field.name: getattr(options, field.name) for field in dataclasses.fields(Site)})
    coverage: collections.Counter[str] = collections.Counter()
    seeds = range(options.seed, options.seed + options.histories)
    failed = [seed for seed in seeds if not play(options.kind, site, seed, coverage)]
    if options.kind in DATABASES and len(seeds) > 1:  # not when one failed history is repeated
        from .races import VERBS, sweep

        for verb in VERBS:
            sweep(site, verb, coverage)
    print(f"{options.kind}:", ", ".join(f"{n} {what}" for what, n in sorted(coverage.items())))
    if failed:
        sys.exit(f"{len(failed)} of {len(seeds)} histories have failed, with the seeds {failed}")
    print(f"{options.kind}: {len(seeds)} histories agree with the model")


main()
