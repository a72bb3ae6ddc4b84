# sluice:part gate
"""Imports only point down, also those that serve only annotations."""

import ast
import graphlib
from pathlib import Path

import sluice


def test_the_modules_import_each_other_in_no_circle():
    imports = {}
    for path in Path(sluice.__file__).parent.glob("_[!_]*.py"):
        names = imports[f"sluice.{path.stem}"] = set()
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.ImportFrom):
                names |= {node.module, *(f"{node.module}.{alias.name}" for alias in node.names)}
    order = list(graphlib.TopologicalSorter(imports).static_order())
    assert order.index("sluice._receipt") < order.index("sluice._process")
