"""Prints the differences between two programs, and exits with 1 if one is not intended."""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from regression import intended, scripts
from regression.differences import differences
from regression.running import ROOT, Outcome, Program, play


def report(script: scripts.Script, old: list[Outcome], new: list[Outcome], release: str) -> Counter[str]:
    counts: Counter[str] = Counter()
    printed = ""
    for step, was, now in zip(script.steps, old, new, strict=True):
        printed += now.printed
        found, reasons = [], set()
        if step.must_succeed and was.facts["exit"] not in (0, 5):  # with 5, the job has run but has left files
            found.append(f"the release fails: {was.printed}")
        for difference in differences(was.facts, now.facts):
            explained = {c.reason for c in intended.SINCE.get(release, []) if c.explains(difference, printed)}
            reasons |= explained
            if not explained:
                found.append(difference)
        counts.update(["succeed" if was.facts["exit"] == 0 else "are refused", *(f"intended: {r}" for r in reasons)])
        if found:
            counts["differ"] += 1
            print(f"{script.name}: {step.code}", *found, sep="\n    ", flush=True)
    return counts


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--release", required=True, help="the commit of the old program")
    parser.add_argument("--old", type=Path, required=True)
    parser.add_argument("--new", type=Path, required=True)
    parser.add_argument("--bucket", type=Path, required=True, help="the directory of s3://lake, which is emptied")
    parser.add_argument("--only", default="", help="a part of the name of a page or seed")
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--manual", type=Path, help="a checkout of the release")
    source.add_argument("--jobs", type=Path, help="the output of TestWriteSeededJobs")
    args = parser.parse_args()

    programs = Program(args.old, (args.manual or ROOT) / "python/src"), Program(args.new, ROOT / "python/src")
    counts: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as top:
        for script in scripts.of_manual(args.manual) if args.manual else scripts.of_seeds(args.jobs):
            if args.only in script.name:
                old, new = (play(script, program, Path(top), args.bucket) for program in programs)
                counts += report(script, old, new, args.release)
    print("steps:", "; ".join(f"{n} {what}" for what, n in counts.most_common()))
    if not args.only and counts["succeed"] <= counts["are refused"]:
        print("too few steps succeed for a comparison")
        return 1
    return 1 if counts["differ"] else 0


sys.exit(main())
