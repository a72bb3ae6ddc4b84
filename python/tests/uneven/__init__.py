"""Tests Parquet files that Sluice writes from uneven data, whose character changes within a file and between files.

    values.py, data.py      the generator; it depends on no other module here
    ways.py, cluster.py     the jobs that write a dataset
    copies.py               the jobs that copy column chunks, and the five writers of their inputs
    questions.py            filters, minima and maxima, with their right answers
    judges.py, jvm.py       the readers that answer them
    structure.py, thrift.py the order of pages, the bounds and the recorded order of rows
    sizes.py                the comparison with pyarrow's writer
    heavy.py, memory.py     datasets that are large in memory, and the check that jobs on them keep their limit

A seed determines the dataset, the job and the questions. test_uneven.py runs each way once; `make uneven` runs more seeds.
"""
