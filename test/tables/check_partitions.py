"""Runs the test that compares partition values with those of Iceberg's Java library, which the kit has."""

import subprocess
import sys
from pathlib import Path

import kit

JARS = [jar for jar in kit.jars("spark") if "iceberg-spark-runtime" in jar or "slf4j-api" in jar]
COMMAND = ["go", "test", "./dataset/table/transform", "-count=1", "-run", "Java", "-java", ":".join(JARS)]

sys.exit(subprocess.run(COMMAND, cwd=Path(__file__).resolve().parents[2], check=False).returncode)
