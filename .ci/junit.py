"""Prints the slowest tests in a directory of JUnit files, the failures, and the numbers of all."""

from __future__ import annotations

import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SLOWEST = 20
FAILURE_LINES = 15
FAILURE_COLUMNS = 300


@dataclass(frozen=True)
class Test:
    name: str
    seconds: float
    result: str
    output: str


def tests_in(report: Path) -> list[Test]:
    tests = []
    for case in ElementTree.parse(report).iter("testcase"):
        package = case.get("classname", "").removeprefix("github.com/sluice-engine/sluice/")
        tags = {child.tag for child in case}
        result = "failed" if tags & {"failure", "error"} else "skipped" if "skipped" in tags else "passed"
        output = "".join(child.text or "" for child in case if child.tag in ("failure", "error"))
        tests.append(Test(f"{report.stem}: {package} {case.get('name')}", float(case.get("time", 0)), result, output))
    return tests


def main(directory: Path) -> None:
    tests = [test for report in sorted(directory.glob("*.xml")) for test in tests_in(report)]
    print(f"\n== the {SLOWEST} slowest tests")
    for test in sorted(tests, key=lambda t: -t.seconds)[:SLOWEST]:
        print(f"{test.seconds:6.0f} s  {test.name}")
    print()
    for test in tests:
        if test.result == "failed":
            print(f"FAILED {test.name}")
            for line in test.output.splitlines()[:FAILURE_LINES]:
                print(f"    {line[:FAILURE_COLUMNS]}")
    count = Counter(test.result for test in tests)
    print(f"{count['passed']} passed, {count['failed']} failed, {count['skipped']} skipped")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
