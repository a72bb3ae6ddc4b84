"""Takes from a refusal what a user would type next. The user knows the feed, but nothing about Sluice."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from .feeds import DATE_FORMATS

WORD = r"""(?:'[^']*'|"[^"]*"|[^\s'"`;]*[^\s'"`,.:;])+"""
# --on-bad-record is not among these options, because it does not load the value.
OPTION = rf"(?:--widen(?!:)|--merge-schema|--(?:type|select|date-format) (?!(?:or|and|to|makes)\b){WORD})"
COMMAND = r"sluice (?:repartition|query|compact|convert) [^`\n]+"
ADVICE = re.compile(rf"`({COMMAND})`|^ +({COMMAND})$|({OPTION}(?: (?:and )?{OPTION})*)", re.MULTILINE)
# A job that lists its columns is told how to change that list.
TERM = re.compile(r"write '(\w+ as \w+)' in --select")


def refusal(printed: str) -> str:
    """Returns the error and the reasons for which files are set aside, without the notes and figures around them."""
    return "\n".join(re.findall(r"^(?:sluice: |  set aside ).*(?:\n(?:    +|  sluice ).*)*", printed, re.MULTILINE))


def ways_on(message: str, renames: dict[str, str]) -> Iterator[list[str]]:
    """Yields the commands, which begin with "sluice", and the options that a message offers, in its order.

    renames has the earlier name of each column that the source has renamed. If the message misses one of these columns,
    the user undoes the renaming, and does not make the column null.
    """
    missed = missed_names(message, renames)
    for term in TERM.findall(message):
        now = {old: new for new, old in missed.items()}
        new, old = term.split(" as ")
        if old in now:
            yield ["--select", f"{now[old]} as {old}" if new == "NEW" else term]
    for match in ADVICE.finditer(message):
        words = [word for word in shlex.split(match[match.lastindex or 0]) if word != "and"]
        if words[0] == "sluice":
            yield words
        elif "--select" in words:
            for new, old in missed.items():
                yield [word.replace("NEW", new).replace("OLD", old) for word in words]
        elif "--date-format" in words:  # of the two readings, the user knows the true one
            at = words.index("--date-format") + 1
            for known in DATE_FORMATS:
                if known in message:
                    yield [*words[:at], known, *words[at + 1 :]]
        elif not missed:
            yield words


def with_term(job: list[str], term: str) -> list[str]:
    """Returns a job in whose --select a term such as "new as old" takes the place of the old name."""
    at, old = job.index("--select") + 1, term.split()[-1]
    return [*job[:at], ",".join(term if name == old else name for name in job[at].split(",")), *job[at + 1 :]]


def missed_names(message: str, renames: dict[str, str]) -> dict[str, str]:
    """Returns the renamed columns whose earlier name a message mentions."""
    text = message.replace("sluice status", "")
    return {new: old for new, old in renames.items() if re.search(rf"\b{old}\b", text, re.IGNORECASE)}


def asks_for_other_sql(message: str, renames: dict[str, str]) -> bool:
    return bool(missed_names(message, renames) and re.search(r"\b(SQL|query)\b", message))


def columns_to_erase(message: str) -> list[str]:
    """Returns the stored columns that the query of an upsert has to set to null itself."""
    return re.findall(r'lack column "(\w+)".*add the column to the query, as NULL', message)


def units_to_convert(message: str) -> dict[str, int]:
    """Returns the nanoseconds in the units of the two durations that meet; nothing for other messages."""
    nanoseconds = {"": 10**9, "milli": 10**6, "micro": 1000, "nano": 1}
    named = re.findall(r"column (took|allowed) of t, which has (\w*)seconds", message)
    return {name: nanoseconds[prefix] for name, prefix in named} if len(named) == 2 else {}
