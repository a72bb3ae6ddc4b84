"""Seeded histories of deletes, upserts, jobs with --unique-by, appends and compactions, next to a model in DuckDB.

data.py       uneven rows, and their files
model.py      which rows a job removes and adds
jobs.py       the random commands, each with its meaning
checks.py     what must hold after a job
history.py    runs the jobs in one process, on a cluster, or with a kill, and lets other programs write in between
races.py      kills jobs while pyiceberg commits
outputs.py    what a history requires of an output; plain.py, delta.py, iceberg.py, sql.py and spark.py implement it
"""
