# Runs the benchmarks, and the comparisons that need their Python packages. bench/README.md describes them.

##@ Measure

# ARGS are further arguments for the script of a target, such as a smaller size.
ARGS ?=

SCENARIO ?= events-s

# Daft and Ray are large, so they are only installed if they may be among the peers.
DAFT = $(if $(if $(BENCH_PEERS),$(findstring daft,$(BENCH_PEERS))$(findstring ray,$(BENCH_PEERS)),all),bench/.venv-daft/.installed)

# Variables that are not set have the default of the scenario or of the runner.
bench-flags = $(foreach flag,$(1),$(if $(BENCH_$(flag)),--$(shell tr A-Z a-z <<<$(flag)) $(BENCH_$(flag))))

.PHONY: bench
bench: build bench/.venv/.installed $(DAFT) ## Compare speed and memory with other engines: SCENARIO=NAME, or all (hours, 100 GB)
	bench/.venv/bin/python bench/run.py $(call bench-flags,ROWS FILES PAIRS CODEC THREADS PEERS WORK) $(SCENARIO) $(ARGS)

.PHONY: bench-shuffles bench-readers bench-drawn bench-verbs bench-cores bench-copies bench-page
bench-shuffles: build bench/.venv/.installed ## Compare 16 shuffles of about 1 GB that are drawn from SEED (1) with DuckDB, Polars and chDB
	bench/.venv/bin/python bench/shuffles.py --sluice $(BIN)/sluice --seed $(SEED) $(call bench-flags,PAIRS PEERS WORK) $(ARGS)
bench-readers: build bench/.venv/.installed ## Check how fast DuckDB and Polars scan the compacted tables of SEED (1), against BENCH_PEERS=commit:REVISION
	bench/.venv/bin/python bench/readlimit.py --sluice $(BIN)/sluice --seed $(SEED) $(call bench-flags,PAIRS PEERS WORK) $(ARGS)
bench-drawn: build tool-duckdb bench/.venv/.installed ## Compare 40 jobs that are drawn from SEED (1) with DuckDB, Polars and chDB
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/drawn.py --sluice $(BIN)/sluice --seed $(SEED) \
	  $(call bench-flags,PAIRS THREADS PEERS WORK) $(ARGS)
bench-verbs: build tool-duckdb bench/.venv/.installed ## Compare each command and each Python function with its peer, on 1,000 rows and on 1 GB
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/verbs.py --sluice $(BIN)/sluice \
	  $(call bench-flags,PAIRS PEERS WORK) $(ARGS)
bench-cores: build bench/.venv/.installed ## Compare 23 everyday jobs with DuckDB and Polars, or with BENCH_PEERS=commit:REVISION
	bench/.venv/bin/python bench/cores.py --sluice $(BIN)/sluice $(call bench-flags,PAIRS THREADS PEERS WORK) $(ARGS)
bench-copies: build bench/.venv/.installed ## Check that jobs which copy column chunks take at most 0.35 times the CPU time of Polars
	bench/.venv/bin/python bench/copies.py --sluice $(BIN)/sluice $(call bench-flags,PAIRS WORK)
bench-page: ## Write the saved results of bench-shuffles and bench-drawn with SEED, bench-cores and bench-hashing into the docs
	$(PYTHON3) bench/page.py --seed $(SEED) $(call bench-flags,WORK) $(ARGS)

.PHONY: roundtrip
roundtrip: build bench/.venv/.installed ## Check that DuckDB, Polars, pandas, pyarrow and Spark read and filter every type in Sluice's files
	bench/.venv/bin/python bench/roundtrip.py
	bench/.venv/bin/python bench/answers.py $(ARGS)

.PHONY: bench-objects
bench-objects: build tool-versitygw ## Measure reading and writing with a slow S3 server
	go test ./storage/s3store -run '^$$' -bench SmallObjects -benchtime 1x
	$(IN_E2E) && go test -run '^$$' -bench 'WritersPerTask|InputOnS3' -benchtime 1x .

.PHONY: bench-tls
bench-tls: build ## Measure shuffles on a cluster with and without TLS, in BENCH_PAIRS (7) pairs
	$(IN_E2E) && go test -count=1 -timeout 1h -v -run TestCostOfTLS . -tls-pairs $(or $(BENCH_PAIRS),7)

.PHONY: bench-landing
bench-landing: build ## Measure --new with 1,000,000 files that were read before, and 100 new ones
	$(PYTHON3) bench/landing.py --sluice $(BIN)/sluice $(ARGS)

.PHONY: bench-pieces
bench-pieces: build ## Measure shuffles with small pieces, and with thousands of reduce tasks
	$(PYTHON3) bench/pieces.py $(BIN)/sluice bench/data $(ARGS)

.PHONY: bench-hashing
bench-hashing: build bench/.venv/.installed $(DAFT) ## Compare a cluster with Daft, Ray Data and Spark on lineitem of scale 10; needs 20 GB in BENCH_WORK
	bench/.venv/bin/python bench/hashing.py --sluice $(BIN)/sluice $(call bench-flags,PAIRS PEERS WORK) $(ARGS)

.PHONY: bench-launch
bench-launch: build ## Measure how much longer a job takes with --launch than on a running cluster
	$(PYTHON3) bench/launch.py $(BIN)/sluice $(ARGS)

.PHONY: bench-spot
bench-spot: build ## Check that jobs end on slow links while executors are killed or get SIGTERM; needs root
	$(PYTHON3) bench/spot.py $(BIN)/sluice $(ARGS)

.PHONY: bench-size
bench-size: build ## Check 12 GB on three executors with 1 GiB each, one of them killed; needs root, and 36 GB in BENCH_WORK
	$(PYTHON3) bench/size.py $(BIN)/sluice $(or $(BENCH_WORK),bench/data) $(ARGS)

.PHONY: bench-large bench-huge
bench-large: build tool-duckdb ## Check five jobs of 2 GB from bucket to bucket with 32 threads; needs 10 GB in BENCH_WORK
	$(PYTHON3) bench/large.py --sluice $(BIN)/sluice --duckdb $(BIN)/duckdb $(call bench-flags,WORK) $(ARGS)
bench-huge: build bench/.venv/.installed ## Check a hash of 26 GB with killed processes, and a sort of 10 GB, both larger than their disks; needs 32 GB in BENCH_WORK
	bench/.venv/bin/python bench/huge.py --sluice $(BIN)/sluice $(call bench-flags,WORK) $(ARGS)

.PHONY: bench-tables
bench-tables: build bench/.venv-tables/.installed ## Compare the compaction of Iceberg and Delta tables with Spark, iceberg-go and deltalake
	bench/.venv-tables/bin/python bench/tables.py --sluice $(BIN)/sluice $(ARGS) \
	  $(call bench-flags,ROWS FILES CODEC PAIRS THREADS PEERS WORK)

.PHONY: bench-rows bench-keys
bench-rows: build bench/.venv-rows/.installed ## Compare deletes, upserts and a deduplication with deltalake, deltalite, Polars and DuckDB
	bench/.venv-rows/bin/python bench/rows.py --sluice $(BIN)/sluice $(ARGS) \
	  $(call bench-flags,ROWS PAIRS WORK)
bench-keys: build bench/.venv-rows/.installed ## Check the deduplication of 100,000,000 rows in 512 MiB, also on a cluster; needs 10 GB in BENCH_WORK
	bench/.venv-rows/bin/python bench/keys.py $(BIN)/sluice $(or $(BENCH_WORK),bench/data) $(ARGS)

.PHONY: bench-layouts
bench-layouts: build bench/.venv/.installed ## Measure the same queries of DuckDB on several layouts of the events
	bench/.venv/bin/python bench/layouts.py --sluice $(BIN)/sluice $(ARGS)

.PHONY: bench-compaction
bench-compaction: build bench/.venv/.installed ## Compare the compaction of 1,000 small files with deltalake; files of Spark need Java
	bench/.venv/bin/python bench/compaction.py --sluice $(BIN)/sluice $(ARGS) \
	  $(call bench-flags,ROWS FILES CODEC PAIRS THREADS PEERS WORK)

.PHONY: bench-tpch
bench-tpch: build tool-duckdb bench/.venv/.installed ## Compare the answers to the 22 queries of TPC-H at scale factor 1 with DuckDB's
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/tpch.py bin/sluice bench/data $(ARGS)

.PHONY: bench-bounded
bench-bounded: build tool-duckdb bench/.venv/.installed ## Compare queries on TPC-H at scale 10 with DuckDB under the same limit: ARGS='--memory 1GiB'
	bench/.venv/bin/python bench/bounded.py $(ARGS)

.PHONY: bench-cluster-queries
bench-cluster-queries: build tool-duckdb bench/.venv/.installed ## Compare TPC-H at scale 10 on three executors with Spark; needs Java
	bench/.venv/bin/python bench/clusterqueries.py $(ARGS)

# The queries of these two are those of a checkout of github.com/duckdb/duckdb in the directory DUCKDB.
.PHONY: bench-tpcds check-duckdb-tests duckdb-checkout
duckdb-checkout:
	@[[ -d '$(DUCKDB)/extension/tpcds' ]] || { echo 'give DUCKDB=DIR, a checkout of github.com/duckdb/duckdb' >&2; exit 1; }
bench-tpcds: duckdb-checkout build tool-duckdb bench/.venv/.installed ## Compare the answers to the 99 queries of TPC-DS, whole and divided, with DuckDB's: DUCKDB=DIR; needs Maven
	SLUICE_TPCDS=$(abspath $(DUCKDB)) go test -count=1 -run TestTPCDS -v ./plan/query
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/tpcds.py bin/sluice $(DUCKDB) bench/data $(ARGS)
check-duckdb-tests: duckdb-checkout build tool-duckdb bench/.venv/.installed ## Compare the queries in DuckDB's own tests, divided, with DuckDB: DUCKDB=DIR
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/duckdbtests.py bin/sluice $(DUCKDB) bench/data/duckdb $(ARGS)

bench/.venv/.installed: bench/requirements.txt
bench/.venv-daft/.installed: bench/requirements-daft.txt
bench/.venv-tables/.installed: bench/requirements-tables.txt
bench/.venv-rows/.installed: bench/requirements-rows.txt
bench/.venv/.installed bench/.venv-daft/.installed bench/.venv-tables/.installed bench/.venv-rows/.installed: | check-python
	$(PYTHON3) -m venv $(@D)
	$(@D)/bin/pip install --quiet --disable-pip-version-check -r $<
	touch $@
