# Runs single kinds of tests with more seeds than their part has time for.

##@ Test for longer

SEED ?= 1

CHAOS_RUNS ?= 20
CHAOS_ONLY ?=

.PHONY: chaos
chaos: build test-modules tool-versitygw ## Inject every fault that Sluice survives into a cluster, CHAOS_RUNS (20) times each: hours
	$(IN_E2E) && go test -count=1 -timeout 6h -run 'TestChaos' -v ./chaos -runs $(CHAOS_RUNS) -only '$(CHAOS_ONLY)' -seed $(SEED) | grep -v '^=== '

LANDING_KILLS ?= 100
LANDING_TIME  ?= 10m

.PHONY: chaos-landing
chaos-landing: build test-modules tool-versitygw ## Add files for LANDING_TIME (10m) while --every runs, and kill its processes LANDING_KILLS (100) times
	$(IN_E2E) && go test -count=1 -timeout 6h -run TestLandingZone -v ./chaos -kills $(LANDING_KILLS) -time $(LANDING_TIME) -seed $(SEED)

SEEDS ?= 10000

.PHONY: sim
sim: planted-bugs ## Simulate SEEDS (10000) clusters with random faults, and check that built-in bugs are found
	go run ./coordinator/sim/simulate -seeds $(SEEDS)

KILLS ?= 10000

.PHONY: sim-landing
sim-landing: ## Kill jobs with --new KILLS (10000) times, on a disk and in a simulated bucket
	go test -count=1 -timeout 3h -run TestKills -v ./node/work -kills $(KILLS) | grep -Ev '^=== |^ +--- PASS| killed (true|false) at '

REPLACEMENTS ?= 500

.PHONY: sim-replacements
sim-replacements: ## Play REPLACEMENTS (500) histories of jobs that remove files, while another program changes the output
	go test -count=1 -timeout 3h -run TestReplacingJobs ./node/work -histories $(REPLACEMENTS)

.PHONY: sweep-clouds
sweep-clouds: build test-modules tool-duckdb test/azurite/node_modules/.installed ## Kill a job at each request that changes the emulators of Azure and Google
	$(IN_E2E) && go test -count=1 -timeout 3h $(E2E_FLAGS) -run /Kills $(GOTESTFLAGS) ./clouds -kills 0

FEEDS ?= 2000

# A process gets 100 feeds, because cobra keeps the flags of each command line until the process ends.
# The feeds with options go to a directory, and the first fifth of them also to each table format.
.PHONY: sim-feeds
sim-feeds: ## Divide FEEDS (2000) random feeds among jobs, and compare each dataset with that of one job
	go test -c -o $(BIN)/feeds.test ./cmd/sluice
	@for ((seed = 1; seed <= $(FEEDS); seed += 100)); do \
	  $(BIN)/feeds.test -test.run TestFeeds -test.v -seed $$seed -feeds $$((seed + 99 < $(FEEDS) ? 100 : $(FEEDS) - seed + 1)) | \
	    grep -Ev '^=== |^ +--- PASS'; \
	done

# With SLUICE=PATH it tests another binary.
.PHONY: drifting-feeds
drifting-feeds: $(if $(filter file,$(origin SLUICE)),build) tool-duckdb python/.venv/.tables ## Load FEEDS (2000) feeds whose columns drift into all kinds of output, and let other engines read each day
	SLUICE_BINARY=$(abspath $(SLUICE)) SLUICE_DUCKDB=$(BIN)/duckdb PYTHONPATH=python/tests \
	  $(PYTHON) -m drifting --feeds $(FEEDS) --seed $(SEED) $(ARGS)

QUERIES ?= 200

# Each query collects garbage, which takes longer with each command line that the process has kept.
.PHONY: sim-fed-queries
sim-fed-queries: tool-duckdb tool-versitygw ## Load QUERIES (200) random feeds with query --new into each kind of output, and compare with one query
	go test -c -o $(BIN)/feeds.test ./cmd/sluice
	@for ((seed = 1; seed <= $(QUERIES); seed += 4)); do \
	  $(BIN)/feeds.test -test.run TestFedQueries -test.v -seed $$seed -queries 4 | grep -Ev '^=== |^ *--- PASS'; \
	done

.PHONY: sim-fed-upserts
sim-fed-upserts: tool-duckdb tool-versitygw ## Upsert QUERIES (200) random change feeds with query --new into each kind of output, and compare with a model
	go test -c -o $(BIN)/feeds.test ./cmd/sluice
	@for ((seed = 1; seed <= $(QUERIES); seed += 4)); do \
	  $(BIN)/feeds.test -test.run TestFedUpserts -test.v -seed $$seed -queries 4 | grep -Ev '^=== |^ *--- PASS'; \
	done

HISTORIES ?= 100
TABLES    ?=

.PHONY: table-histories
table-histories: build test-modules system-java ## Let other engines write after Sluice in HISTORIES (100) histories of each format, or of TABLES=Delta or Iceberg
	$(IN_E2E) && go test -count=1 -timeout 6h -run '^TestTurnsOn$(TABLES)' -v ./tables -turn-histories $(HISTORIES) -seed $(SEED)

.PHONY: orphan-histories
orphan-histories: build test-modules system-java ## Compare the removal of orphans with Spark's in HISTORIES (100) histories of each format
	$(IN_E2E) && go test -count=1 -timeout 6h -run '^TestOrphans' -v ./tables -orphan-histories $(HISTORIES) -seed $(SEED)

# Further outputs are sqlite and postgres: Iceberg tables in these catalogs.
OUTPUTS ?= directory bucket delta iceberg spark-delta spark-iceberg
OUTPUTS_NEED = $(if $(findstring postgres,$(OUTPUTS)),system-postgres) \
  $(foreach kind,spark sqlite postgres,$(if $(findstring $(kind),$(OUTPUTS)),system-java python/.venv/.spark))

.PHONY: row-histories
row-histories: build test-modules tool-versitygw python/.venv/.tables $(OUTPUTS_NEED) ## Compare HISTORIES (100) histories of deletes and upserts with a model, for each of OUTPUTS
	$(IN_E2E) && go test -count=1 -timeout 6h -run '^TestRowHistories$$' -v $(GOTESTFLAGS) ./tables \
	  -row-histories $(HISTORIES) -row-outputs '$(OUTPUTS)' -seed $(SEED)

DATASETS ?= 200
COPIES ?= 300

# With SLUICE=PATH these two test another binary.
UNEVEN_NEEDS = $(if $(filter file,$(origin SLUICE)),build) tool-duckdb python/.venv/.tables

.PHONY: uneven uneven-sizes
uneven: $(UNEVEN_NEEDS) test-modules system-java python/.venv/.spark ## Write DATASETS (200) uneven datasets, run COPIES (300) copying jobs, and let six engines judge the files
	$(IN_E2E) SLUICE_BIN=$(abspath $(SLUICE)) && go test -count=1 -timeout 6h -run TestUnevenData -v ./tables \
	  -datasets $(DATASETS) -copies $(COPIES) -seed $(SEED) -uneven '$(ARGS)'
uneven-sizes: $(UNEVEN_NEEDS) ## Only compare the sizes of these files with pyarrow's
	SLUICE_BINARY=$(abspath $(SLUICE)) SLUICE_DUCKDB=$(BIN)/duckdb PYTHONPATH=python/src:python/tests \
	  $(PYTHON) -m uneven --sizes-only --datasets $(DATASETS) --seed $(SEED) $(ARGS)

.PHONY: scale scale-sim
scale: build tool-duckdb $(if $(ARGS),,scale-sim) ## Check real clusters with 10 TB and a million files; ARGS="sort --size 0.1" selects; needs 50 GB in BENCH_WORK
	$(PYTHON3) bench/scale.py $(BIN)/sluice $(or $(BENCH_WORK),bench/data) $(ARGS)

scale-sim: ## Measure the coordinator with 1,000 simulated executors (go doc ./coordinator/sim/scale)
	go run ./coordinator/sim/scale $(ARGS)

SWEEP ?= 300

.PHONY: sweep
sweep: ## Lay out SWEEP (300) random datasets and check the sizes of the files: half an hour
	SLUICE_SWEEP=$(SWEEP) go test -count=1 -timeout 3h -run TestFilesHaveTheirSize -v ./executor/runner | grep -Ev '^=== |^ +--- PASS'

CHECKS ?= 5000

.PHONY: properties
properties: tool-duckdb ## Run every property test with CHECKS (5000) random values: an hour
	go test -count=1 -timeout 3h -run . $(or $(PACKAGES),$(sort $(addprefix ./,$(dir $(shell git grep --no-index --exclude-standard -l '"pgregory.net/rapid"$$' -- '*_test.go'))))) -rapid.checks=$(CHECKS)

JOBS ?= 300

# The clusters of a test live for 20 minutes, so a process gets 50 jobs.
.PHONY: drawn-passes
drawn-passes: build test-modules ## Run JOBS (300) drawn jobs in one pass and in several, and compare their files
	$(IN_E2E) && for ((n = 0; n < $(JOBS); n += 50)); do \
	  go test -count=1 -timeout 1h -run TestPassesEqualOnePass -v . -pass-seed $$(($(SEED) + n)) \
	    -pass-jobs $$(($(JOBS) - n < 50 ? $(JOBS) - n : 50)) | grep -Ev '^=== |^ +--- PASS' || exit; \
	done

.PHONY: random-queries
random-queries: QUERIES = 5000
random-queries: tool-duckdb ## Compare QUERIES (5000) random queries, divided, with DuckDB's answers: a quarter of an hour
	go test -count=1 -timeout 3h -run TestRandomQueries -v ./plan/query -queries $(QUERIES) -seed $(SEED)

.PHONY: drawn-queries
drawn-queries: QUERIES = 500
drawn-queries: build tool-duckdb ## Run QUERIES (500) random queries on a cluster whose tasks halve and whose executors are killed
	$(IN_E2E) SLUICE_TEST_PARTS=e2e && \
	  go test -count=1 -timeout 3h -run TestDrawnQueries -v . -queries $(QUERIES) -query-seed $(SEED)

FUZZTIME ?= 2000x

.PHONY: fuzz
fuzz: modules ## Run every fuzz test, or those of PACKAGES, for FUZZTIME (2000x is a number of inputs, 1m a time)
	@test/fuzz.sh $(FUZZTIME) $(PACKAGES)
