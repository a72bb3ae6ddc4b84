# `make help` lists the targets. They install the tools that they need: programs
# into bin/, Python packages into .venv directories. The machine needs Go; for the
# tests a C compiler (they use DuckDB) and Python; for the cluster targets Docker.

SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

BIN     := $(CURDIR)/bin
MODULE  := github.com/sluice-engine/sluice
VERSION ?= $(shell sed -n 's/^[[:space:]]*Version = "\(.*\)"$$/\1/p' internal/version/version.go)
COMMIT  ?= $(shell git describe --always --abbrev=40 --dirty --exclude='*' 2>/dev/null || echo unknown)

# Tools with fixed versions. buf 1.74 and 1.75 cannot be installed from the Go module
# proxy, which lacks the versions of their dependencies.
GOLANGCI_LINT      := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2
BUF                := github.com/bufbuild/buf/cmd/buf@v1.73.0
PROTOC_GEN_GO      := google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
PROTOC_GEN_GO_GRPC := google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2
# The generator of the page; go.mod has the same version of its library.
TEMPL              := github.com/a-h/templ/cmd/templ@v0.3.1020
# Writes the results of tests as JUnit files, for CI.
GOTESTSUM          := gotest.tools/gotestsum@v1.13.0
# The S3 server of the tests, which build it if it is missing (storage/s3test has
# the same version).
VERSITYGW          := github.com/versity/versitygw/cmd/versitygw@v1.8.0
# The S3 server on which `make test-tables` runs Sluice next to deltalake.
MINIO              := 2025.01.20.14.49.07
# DuckDB's command-line program, which runs the SQL of jobs with programs.
DUCKDB             := 2.0.1

##@ Use

.PHONY: help
help: ## List the targets
	@awk 'BEGIN { FS = ":.*## " } \
	  /^##@/ { printf "\n%s\n", substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' $(firstword $(MAKEFILE_LIST))

# One set of flags for the binary, the tests, the linter and the tools, so that each package is compiled once.
# - The first tag leaves out the trace pages of gRPC (6 MB). With the next two, the standard library is the same with
#   and without cgo. The last leaves 150 packages out of the tests' emulator of Google Cloud Storage.
# - No paths of this machine, and no DWARF. The symbol table is kept (no -s): it has 7 MB, and profilers need it.
# - The linter includes vet.
# - Compiler and linker collect no garbage below 1.5 GiB, which saves a third of their time.
TAGS := grpcnotrace,netgo,osusergo,disable_grpc_modules
# On macOS only the system's library finds the hosts of a VPN and the users, and Go calls it without cgo.
ifeq ($(shell uname -s),Darwin)
TAGS := grpcnotrace,disable_grpc_modules
endif
export GOFLAGS := -tags=$(TAGS) -trimpath -buildvcs=false -vet=off \
  -gcflags=all=-dwarf=false -ldflags=-w '-toolexec=env GOGC=off GOMEMLIMIT=1536MiB'
export CGO_ENABLED := 0

# Tools, and the race detector, need packages that the build has not compiled. Without inlining that is faster.
NO_INLINING := '-gcflags=all=-dwarf=false -l' -gcflags=std=-dwarf=false

GOBUILD = go build -ldflags '-w \
  -X $(MODULE)/internal/version.Version=$(VERSION) \
  -X $(MODULE)/internal/version.Commit=$(COMMIT)'

.PHONY: build
build: modules ## Build the static binary, bin/sluice
	@echo 'building bin/sluice $(VERSION) (some minutes the first time)'
	@$(GOBUILD) -o $(BIN)/sluice ./cmd/sluice

.PHONY: modules test-modules
modules: $(BIN)/.tools/modules
test-modules: $(BIN)/.tools/test-modules
$(BIN)/.tools/modules: go.sum
$(BIN)/.tools/test-modules: test/go.sum
$(BIN)/.tools/modules $(BIN)/.tools/test-modules:
	@echo 'downloading the Go modules of $(<:sum=mod)'
	@cd $(<D) && go mod download
	@mkdir -p $(@D) && touch $@

PYTHON := python/.venv/bin/python
PIP    := $(PYTHON) -m pip --quiet --disable-pip-version-check

python/.venv/.installed: python/requirements-dev.txt
	@echo 'installing $< into python/.venv'
	@python3 -m venv python/.venv
	@$(PIP) install --no-compile -r $<
	@touch $@

python/.venv/.spark: python/requirements-spark.txt python/.venv/.installed
	@echo 'installing $< into python/.venv'
	@$(PIP) install --no-compile -r $<
	@touch $@

# Other platforms: SLUICE_GOARCH=arm64 make wheel
.PHONY: wheel
wheel: python/.venv/.installed ## Build the Python package with the binary, dist/sluice_engine-*.whl
	@echo 'building the Python package'
	@rm -f dist/sluice_engine-*.whl
	@$(PIP) wheel --no-deps --wheel-dir dist ./python
	@ls dist/sluice_engine-*.whl

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
RELEASE   := dist/release
SHA256    := $(if $(shell command -v sha256sum),sha256sum,shasum -a 256)

# The archive of a platform has the binary of its wheel.
.PHONY: release
release: modules python/.venv/.installed ## Build archives and wheels for Linux and macOS on amd64 and arm64, with checksums, in dist/release
	@rm -rf $(RELEASE) && mkdir -p $(RELEASE)
	@trap 'rm -rf python/src/sluice/_bin' EXIT; \
	  for platform in $(PLATFORMS); do \
	    echo "building for $$platform"; \
	    SLUICE_GOOS=$${platform%/*} SLUICE_GOARCH=$${platform#*/} $(PIP) wheel --no-deps --wheel-dir $(RELEASE) ./python || exit; \
	    tar -czf $(RELEASE)/sluice-$(VERSION)-$${platform/\//-}.tar.gz README.md CHANGELOG.md -C python/src/sluice/_bin sluice || exit; \
	  done
	@cd $(RELEASE) && $(SHA256) *.tar.gz *.whl >SHA256SUMS && cat SHA256SUMS

# The amount of data of the demos.
export DEMO_ROWS  ?= 2000000
export DEMO_FILES ?= 200

.PHONY: demo
demo: build ## Generate event data, run the event job in one process, print the receipt
	@stamp=demo/.landing-$(DEMO_ROWS)x$(DEMO_FILES); \
	  if [[ -e $$stamp ]]; then echo 'demo/landing is there already (make clean removes it)'; \
	  else rm -rf demo && bin/sluice gen events --out demo/landing --rows $(DEMO_ROWS) --files $(DEMO_FILES) && touch $$stamp; fi
	@rm -rf demo/mart
	bin/sluice repartition demo/landing --partition-by type --out demo/mart
	@printf '%s\n' '' 'What to look at next:' \
	  '  ls demo/mart' \
	  '      one directory per event type' \
	  '  bin/sluice verify demo/landing demo/mart' \
	  '      the same rows, and not one more' \
	  '  bin/sluice plan demo/landing --partition-by type --by device_id -n 16' \
	  '      warns of a command that makes 8,000 files, and names a better one' \
	  '  make cluster-demo' \
	  '      the same job on a coordinator and three executors'

##@ Run a cluster on this machine (needs Docker)

.PHONY: docker-engine
docker-engine:
	@docker info >/dev/null 2>&1 || { \
	  echo 'Docker does not answer: install Docker (Debian: apt-get install docker.io docker-compose), start it,'; \
	  echo 'and check with "docker info" that you may use it'; exit 1; } >&2

# $(call docker-build,IMAGE,DIRECTORY) prints nothing unless it fails.
docker-build = @out=$$(docker build -t $(1) $(2) 2>&1) || { echo "$$out"; exit 1; } >&2

# The binary of the image is for Linux, whatever this machine runs. It has no symbol table, which stack traces do
# not need.
.PHONY: image
image: docker-engine ## Build the container image sluice:VERSION, which is sluice:latest as well
	@mkdir -p $(BIN)/image/{data,scratch,tmp,var/tmp}
	@chmod 1777 $(BIN)/image/{data,scratch,tmp,var/tmp}
	@echo 'building sluice:$(VERSION)'
	@GOOS=linux $(subst -ldflags '-w,-ldflags '-s -w,$(GOBUILD)) -o $(BIN)/image/sluice ./cmd/sluice
	$(call docker-build,sluice:$(VERSION) -t sluice:latest,.)

# DuckDB is not a static program: its image also has the loader and the libraries of this machine.
.PHONY: image-duckdb
image-duckdb: image tool-duckdb ## Build the image with DuckDB for queries, sluice:duckdb
	@rm -rf $(BIN)/image-duckdb && install -D -m 755 $(BIN)/duckdb $(BIN)/image-duckdb/usr/bin/duckdb
	@ldd $(BIN)/duckdb | grep -o '/[^ ]*' | while read -r file; do install -D -m 755 "$$file" "$(BIN)/image-duckdb$$file"; done
	@echo 'building sluice:duckdb with DuckDB $(DUCKDB)'
	$(call docker-build,sluice:$(VERSION)-duckdb -t sluice:duckdb,-f deploy/Dockerfile.duckdb .)

# The S3 server of docker-compose.ha.yml, built like our own binary: static, from the module proxy.
S3_SERVER := github.com/versity/versitygw/cmd/versitygw@v1.8.0

.PHONY: image-s3
image-s3: docker-engine ## Build the image of the S3 server, sluice-s3:latest
	@mkdir -p deploy/s3/bin/{data/lake,tmp} && chmod 1777 deploy/s3/bin/{data,data/lake,tmp}
	@echo 'building sluice-s3:latest ($(S3_SERVER))'
	@GOBIN=$(CURDIR)/deploy/s3/bin CGO_ENABLED=0 go install -trimpath -ldflags '-s -w' $(S3_SERVER)
	$(call docker-build,sluice-s3:latest,deploy/s3)

.PHONY: token
token: ## Make the cluster's token and data directory, .cluster/
	@deploy/token.sh

.PHONY: up
up: image token ## Start a coordinator (127.0.0.1:7400, its page on 7420) and three executors
	@deploy/compose.sh up -d coordinator executor-1 executor-2 executor-3
	@printf '%s\n' '' 'The directory .cluster/lake is /lake in the cluster. Ask it:' \
	  '  deploy/compose.sh run --rm client get executors'

.PHONY: down
down: ## Stop the cluster and remove its volumes; .cluster/lake stays
	@deploy/compose.sh down -v --remove-orphans

HA := COMPOSE_FILE=docker-compose.ha.yml COMPOSE_PROJECT_NAME=sluice-ha deploy/compose.sh

.PHONY: up-ha down-ha
up-ha: image image-s3 token ## Start three coordinators, three executors and an S3 server
	@$(HA) up -d coordinator-1 coordinator-2 coordinator-3 executor-1 executor-2 executor-3 s3
	@printf '%s\n' '' 'The directory .cluster/lake is /lake in the cluster, and s3://lake a bucket of its S3 server. Ask it:' \
	  '  $(HA) run --rm client get executors'
down-ha: ## Stop them and remove their volumes; .cluster/lake stays
	@$(HA) down -v --remove-orphans

.PHONY: cluster-demo-ha
cluster-demo-ha: image image-s3 token ## The event job on three coordinators and three executors
	@COMPOSE_FILE=docker-compose.ha.yml deploy/cluster-demo.sh

.PHONY: cluster-demo
cluster-demo: image token ## Start a cluster, run the event job on it, print the receipt, stop
	@deploy/cluster-demo.sh

##@ Tests

# test/ is a separate module, because DuckDB needs cgo and the product does not.
GOTESTFLAGS ?=
PACKAGES    ?= ./...
# For each package. On a busy machine the end-to-end tests take longer than the ten minutes that Go allows.
TEST_TIME := 60m

# With REPORTS=DIR each target writes its results to DIR/TARGET.xml, in the format of JUnit.
REPORTS ?=
REPORTER := $(if $(REPORTS),tool-gotestsum)
GOTEST  = $(if $(REPORTS),$(BIN)/gotestsum --format pkgname --hide-summary skipped --junitfile $(REPORTS)/$@.xml --,go test) \
  -timeout $(TEST_TIME) $(GOTESTFLAGS)
# All packages share one binary; otherwise each would build its own. Tests call make, which must not get these options.
# Many tests wait for processes, so more of them run at a time than a small machine has cores.
E2E     = cd test && MAKEFLAGS= CGO_ENABLED=1 SLUICE_BIN=$(BIN)/sluice $(GOTEST) -parallel 4
PYTEST  = cd python && SLUICE_BINARY=$(BIN)/sluice PYTHONPATH=src .venv/bin/pytest $(if $(REPORTS),--junitxml $(REPORTS)/$@.xml)

# Tests in the product's packages that run hundreds of jobs or DuckDB processes. They are in `make test-more`.
LONG_UNIT := TestEveryJobKeepsItsRows TestKillsLoseAndDoubleNoRow TestSeeds TestLeavingLosesLittle TestLargeResult \
  TestFusedFaultsSurfaceAndLeaveNothing TestSortedFaultsSurfaceAndLeaveNothing TestFaultsInPartsSurfaceAndLeaveNothing \
  TestDividedQueries TestSubtleQueries TestStages TestTPCH TestRandomQueries
LONG_NAMES    := $(shell tr ' ' '|' <<<'$(LONG_UNIT)')
LONG_PACKAGES  = $(sort $(dir $(shell grep -rlE --include='*_test.go' --exclude-dir='.?*' --exclude-dir=test '^func ($(LONG_NAMES))\b' .)))
# The end-to-end tests of `make test`. All others, new ones included, are in `make test-more`.
MAIN_E2E    := ^(TestEventJobInOneProcess|TestEventJobOnThreeExecutors|TestKilledAtEveryChange|TestLandingZone|TestChainOfQueries)$$
MAIN_PYTHON := tests/test_write.py tests/test_read.py tests/test_verbs.py

# The emulator of Azure. It needs Node.js 20 or later.
AZURITE := test/azurite

# `make test-all` drives the page if the machine has a browser, or if SLUICE_TEST_BROWSER=1 requires it.
TEST_BROWSER := $(if $(SLUICE_TEST_BROWSER)$(SLUICE_CHROMIUM)$(shell command -v npm >/dev/null && command -v chromium),test-browser)

.PHONY: test test-all test-more test-unit test-unit-long test-e2e test-e2e-main test-e2e-more test-e2e-packages
.PHONY: test-more-first test-more-second test-python test-python-main test-python-more
test: test-unit test-e2e-main test-python-main ## Run the unit tests and the main end-to-end tests; needs a C compiler and Python
test-all: test test-more ## Run all tests
test-more: test-more-first test-more-second
# Chromium aborts its requests when a network interface changes, so it does not run next to the tests that create networks.
test-more-first: test-unit-long $(TEST_BROWSER)
test-more-second: test-e2e-more test-e2e-packages test-python-more
test-e2e: test-e2e-main test-e2e-more test-e2e-packages
test-python: test-python-main test-python-more

test-unit: modules tool-versitygw tool-duckdb $(REPORTER)
	@echo 'running the unit tests'
	@$(GOTEST) -skip '^($(LONG_NAMES))$$' $(PACKAGES)
test-unit-long: modules tool-duckdb $(REPORTER)
	@echo 'running the sweeps of faults, the simulations and the comparisons with DuckDB'
	@$(GOTEST) -run '^($(LONG_NAMES))$$' $(LONG_PACKAGES)
test-e2e-main: build test-modules tool-versitygw tool-duckdb $(REPORTER)
	@echo 'running the main end-to-end tests'
	@$(E2E) -run '$(MAIN_E2E)' .
test-e2e-more: build test-modules python/.venv/.installed tool-versitygw tool-duckdb $(REPORTER)
	@echo 'running the other end-to-end tests'
	@$(E2E) -skip '$(MAIN_E2E)' .
test-e2e-packages: build test-modules python/.venv/.spark tool-versitygw tool-duckdb $(AZURITE)/node_modules/.installed $(REPORTER)
	@echo 'running the tests of faults, of the clouds, of the chart and of the referee'
	@$(E2E) $$(CGO_ENABLED=1 go list ./... | grep -vx $(MODULE)/test)
test-python-main: build python/.venv/.installed tool-versitygw tool-duckdb
	@echo 'running the main tests of the Python package'
	@$(PYTEST) $(MAIN_PYTHON)
# The wheel is tested in environments of its own, everything else with the sources.
test-python-more: build wheel python/.venv/.spark tool-versitygw tool-duckdb
	@echo 'running the other tests of the Python package'
	@export SLUICE_WHEEL=$$(ls $(CURDIR)/dist/sluice_engine-*.whl) && $(PYTEST) $(addprefix --ignore=,$(MAIN_PYTHON))

.PHONY: test-platforms vet-darwin test-portable test-portable-unit test-portable-e2e test-arm64 test-arm64-unit test-arm64-e2e
test-platforms: vet-darwin test-portable test-arm64 ## Vet the code for macOS, and test the portable files and linux/arm64; needs linux/amd64
test-portable: test-portable-unit test-portable-e2e
test-arm64: test-arm64-unit test-arm64-e2e

# Vet compiles all dependencies, so it gets only the packages with files for macOS, which have few. The other packages
# have the files that the linter vets for Linux, and their types are checked without compiling.
DARWIN_PACKAGES = $(sort $(dir $(shell find . -name '*_darwin.go' -not -path '*/.*')))
vet-darwin: modules
	@echo 'vetting darwin/arm64'
	@GOOS=darwin GOARCH=arm64 go vet $(DARWIN_PACKAGES)
	@go test -count=1 -run TestTypesOnAnotherPlatform ./internal/lint -platform darwin/arm64

# The tag portable replaces the files _linux.go and _darwin.go by the files _portable.go.
PORTABLE     := -tags=$(TAGS),portable
PORTABLE_E2E := ^(TestEventJobInOneProcess|TestEventJobOnThreeExecutors|TestKilledAtEveryChange|TestJobsContinueAfterASleep)$$
test-portable-unit: modules tool-versitygw tool-duckdb $(REPORTER)
	@echo 'running the unit tests with the portable files'
	@$(GOTEST) $(PORTABLE) -skip '^($(LONG_NAMES))$$' $(PACKAGES)
test-portable-e2e: test-modules $(REPORTER)
	@echo 'running the event job and the crash tests with the portable files'
	@$(GOBUILD) $(PORTABLE) -o $(BIN)/portable/sluice ./cmd/sluice
	@export SLUICE_TEST_SLEEP=1 && $(subst $(BIN)/sluice,$(BIN)/portable/sluice,$(E2E)) -run '$(PORTABLE_E2E)' .

# On arm64 the Go versions of the loops with assembly for amd64 run.
ASSEMBLY_PACKAGES = $(sort $(dir $(shell find . -name '*_amd64.s' -not -path '*/.*')))
QEMU := $(BIN)/qemu-aarch64
test-arm64-unit: modules tool-qemu $(REPORTER)
	@echo 'running the unit tests of the packages with assembly on linux/arm64'
	@GOARCH=arm64 $(GOTEST) -exec $(QEMU) -short $(ASSEMBLY_PACKAGES)
test-arm64-e2e: build test-modules tool-qemu $(REPORTER)
	@echo 'running the event job on linux/arm64, and on a cluster with amd64'
	@GOARCH=arm64 $(GOBUILD) -o $(BIN)/arm64/sluice ./cmd/sluice
	@export SLUICE_TEST_ARM64=$(BIN)/arm64/sluice SLUICE_TEST_QEMU=$(QEMU) && $(E2E) -run '^TestArm64' .

# The tests of the page need Node.js 20 or later, and Chromium: chromium in PATH, or SLUICE_CHROMIUM=PATH.
BROWSER := test/browser
%/node_modules/.installed: %/package-lock.json
	@echo 'installing $< into $(@D)'
	@cd $* && npm ci --silent --ignore-scripts --no-audit --no-fund
	@touch $@

.PHONY: test-browser screenshot
test-browser: build $(BROWSER)/node_modules/.installed ## Check the types of the page's script, and drive every screen in Chromium
	@echo 'running the tests of the page'
	@cd $(BROWSER) && node_modules/.bin/tsc && SLUICE_BIN=$(BIN)/sluice node --test --test-reporter=spec \
	  $(if $(REPORTS),--test-reporter-destination=stdout --test-reporter=junit --test-reporter-destination=$(REPORTS)/$@.xml) page.test.js
screenshot: build $(BROWSER)/node_modules/.installed ## Make the picture of the page again, docs/images/job.png
	cd $(BROWSER) && SLUICE_BIN=$(BIN)/sluice node screenshot.js $(CURDIR)/docs/images/job.png

# The cluster needs a default storage class, or nine free volumes of 10Gi. Without a registry, LOAD is the command that
# loads an image into the cluster, such as "kind load docker-image".
.PHONY: test-kubernetes
test-kubernetes: build image image-s3 ## Install the chart and the manifests on the cluster that kubectl uses: REGISTRY=HOST or LOAD=COMMAND
	@[[ -n '$(REGISTRY)$(LOAD)' ]] || { echo 'give REGISTRY=HOST for docker push, or LOAD=COMMAND that loads an image into the cluster'; exit 1; } >&2
	cd test && SLUICE_TEST_KUBERNETES=1 SLUICE_TEST_TOOLS=1 SLUICE_TEST_REGISTRY='$(REGISTRY)' SLUICE_TEST_LOAD='$(LOAD)' \
	  go test -count=1 -timeout 1h -v $(GOTESTFLAGS) ./kubernetes

# The packages that run for long keep their inlining. The pointers of the codecs are not checked.
RACE := -race $(NO_INLINING) -gcflags=$(MODULE)/...=-dwarf=false '-gcflags=github.com/klauspost/...=-dwarf=false -d=checkptr=0'

.PHONY: race race-build race-unit race-e2e
race: race-unit race-e2e ## Run all tests with the race detector
race-build:
	@echo 'compiling for the race detector'
	@CGO_ENABLED=1 go list $(RACE) -export -test -deps $(PACKAGES) >/dev/null
race-unit: tool-versitygw tool-duckdb $(REPORTER)
	@echo 'running unit tests with the race detector'
	@CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GOTEST) $(RACE) $(PACKAGES)
race-e2e: build $(REPORTER)
	@echo 'running the end-to-end tests with the race detector'
	@$(E2E) $(RACE) ./...

# The kit has awkward tables and their judge; it is not part of this repository.
TABLES_KIT  ?= ../shared/tables
TABLES_WORK ?= $(BIN)/tables
TABLES_PORT ?= 18181
HISTORIES   ?= 200

.PHONY: test-tables
test-tables: build test-modules tool-versitygw tool-minio tool-duckdb ## Compare tables with Spark, Iceberg's Java library and pyiceberg; needs TABLES_KIT, a JDK and micromamba
	@$(GOBUILD) -tags=$(TAGS),crashpoints -o $(BIN)/sluice-killable ./cmd/sluice
	SLUICE_DUCKDB=$(BIN)/duckdb test/tables/run.sh $(BIN)/sluice $(TABLES_KIT) $(TABLES_WORK) $(TABLES_PORT) $(HISTORIES)

CHAOS_RUNS ?= 20
CHAOS_ONLY ?=
CHAOS_SEED ?= 1

.PHONY: chaos
chaos: tool-versitygw ## Inject every fault that Sluice survives into a cluster, CHAOS_RUNS (20) times each: hours
	cd test && CGO_ENABLED=1 SLUICE_CHAOS=$(CHAOS_RUNS) SLUICE_CHAOS_ONLY='$(CHAOS_ONLY)' SLUICE_CHAOS_SEED=$(CHAOS_SEED) go test -count=1 -timeout 6h -run TestChaos ./chaos -v | grep -v '^=== '

LANDING_KILLS ?= 100
LANDING_TIME ?= 10m

.PHONY: chaos-landing
chaos-landing: tool-versitygw ## Add files for LANDING_TIME (10m) while --every runs, and kill its processes LANDING_KILLS (100) times
	cd test && CGO_ENABLED=1 SLUICE_LANDING_KILLS=$(LANDING_KILLS) SLUICE_LANDING_TIME=$(LANDING_TIME) SLUICE_CHAOS_SEED=$(CHAOS_SEED) go test -count=1 -timeout 6h -run TestLandingZone ./chaos -v

SEEDS ?= 10000

.PHONY: sim
sim: ## Simulate SEEDS (10000) clusters with random faults, then check that built-in bugs are found
	go run ./coordinator/sim/simulate -seeds $(SEEDS)
	go test -count=1 -tags plantedbugs -run Planted -v ./coordinator/sim

KILLS ?= 10000

.PHONY: sim-landing
sim-landing: ## Kill jobs with --new KILLS (10000) times, on a disk and in a simulated bucket
	go test -count=1 -timeout 3h -run TestKills -v ./node/work -kills $(KILLS) | grep -Ev '^=== |^ +--- PASS| killed (true|false) at '

.PHONY: sweep-clouds
sweep-clouds: build test-modules tool-duckdb $(AZURITE)/node_modules/.installed ## Kill a job at each request that changes the emulators of Azure and Google
	export SLUICE_CLOUD_KILLS=all && $(E2E) -count=1 -run /Kills ./clouds

FEEDS ?= 2000

# A process gets 100 feeds, because cobra keeps the flags of each command line until the process ends.
.PHONY: sim-feeds
sim-feeds: ## Divide FEEDS (2000) random feeds among jobs, and compare each dataset with that of one job
	go test -c -o $(BIN)/feeds.test ./cmd/sluice
	@for ((seed = 1; seed <= $(FEEDS); seed += 100)); do \
	  $(BIN)/feeds.test -test.run TestFeeds -test.v -seed $$seed -feeds $$((seed + 99 < $(FEEDS) ? 100 : $(FEEDS) - seed + 1)) | \
	    grep -Ev '^=== |^ +--- PASS'; \
	done

.PHONY: scale
scale: ## Measure the coordinator with 1,000 simulated executors (docs/internals/scale.md)
	go run ./coordinator/sim/scale

SWEEP ?= 300

.PHONY: sweep
sweep: ## Lay out SWEEP (300) random datasets and check the sizes of the files: half an hour
	SLUICE_SWEEP=$(SWEEP) go test -count=1 -timeout 3h -run TestFilesHaveTheirSize -v ./executor/runner | grep -Ev '^=== |^ +--- PASS'

CHECKS ?= 5000

.PHONY: properties
properties: tool-duckdb ## Run every property test with CHECKS (5000) random values: an hour
	go test -count=1 -timeout 3h $$(grep -rlE --include='*_test.go' '^\s+"pgregory.net/rapid"' . | xargs -n1 dirname | sort -u) -rapid.checks=$(CHECKS)

QUERIES    ?= 5000
QUERY_SEED ?= 0

.PHONY: random-queries
random-queries: tool-duckdb ## Compare QUERIES (5000) random queries, divided, with DuckDB's answers: a quarter of an hour
	SLUICE_TEST_QUERIES=$(QUERIES) SLUICE_TEST_QUERY_SEED=$(QUERY_SEED) go test -count=1 -timeout 3h -run TestRandomQueries -v ./plan/query

FUZZTIME ?= 30s

# `go test -fuzz` runs one test of one package.
.PHONY: fuzz
fuzz: ## Run every fuzz test for FUZZTIME (30s; 10000x is a number of inputs)
	@targets=$$(grep -rEo --include='*_test.go' --exclude-dir='.?*' '^func Fuzz[A-Za-z0-9_]+' . | sort) || \
	  { echo 'there is no fuzz target in this tree' >&2; exit 1; }; \
	echo "$$targets" | \
	while IFS=: read -r file func; do \
	  target=$${func#func }; dir=$$(dirname "$$file"); \
	  echo "== $$target in $$dir, $(FUZZTIME)"; \
	  (cd "$$dir" && go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x .) </dev/null; \
	done

LAST_RELEASE := e260973c

.PHONY: fuzz-changed
fuzz-changed: ## Give 2,000 inputs to each fuzz test whose package or imports changed since the last release
	@test/fuzz-changed.sh $(LAST_RELEASE) 2000x

SCENARIO ?= events-s

# Variables that are not set have the default of the scenario or of the runner.
BENCH = bench/.venv/bin/python bench/run.py \
  $(foreach flag,ROWS FILES PAIRS CODEC THREADS PEERS WORK,\
    $(if $(BENCH_$(flag)),--$(shell tr A-Z a-z <<<$(flag)) $(BENCH_$(flag))))

.PHONY: bench bench-all bench-smoke
bench: build bench/.venv/.installed bench/.venv-daft/.installed ## Compare speed and memory with other engines: SCENARIO=... (see bench/README.md)
	$(BENCH) $(SCENARIO)
bench-all: build bench/.venv/.installed bench/.venv-daft/.installed ## Run all scenarios of the benchmarks: hours, and 100 GB of disk
	$(BENCH) all
bench-smoke: build bench/.venv/.installed bench/.venv-daft/.installed ## Check that all scenarios run, with very little data
	bench/.venv/bin/python bench/run.py --rows 20000 --files 4 --pairs 1 --work bench/data/smoke all

.PHONY: roundtrip
roundtrip: build bench/.venv/.installed ## Check that DuckDB, Polars, pandas, pyarrow and Spark read and filter every type in Sluice's files
	bench/.venv/bin/python bench/roundtrip.py
	bench/.venv/bin/python bench/answers.py

.PHONY: bench-objects
bench-objects: tool-versitygw ## Measure reading and writing with a slow S3 server
	go test ./storage/s3store -run '^$$' -bench SmallObjects -benchtime 1x
	cd test && CGO_ENABLED=1 go test -run '^$$' -bench 'WritersPerTask|InputOnS3' -benchtime 1x .

.PHONY: bench-tls
bench-tls: build ## Measure shuffles on a cluster with and without TLS, in BENCH_PAIRS (7) pairs
	cd test && CGO_ENABLED=1 SLUICE_BIN=$(BIN)/sluice SLUICE_TEST_TLS_PAIRS=$(or $(BENCH_PAIRS),7) go test -count=1 -timeout 1h -v -run TestCostOfTLS .

.PHONY: bench-landing
bench-landing: build ## Measure --new with 1,000,000 files that were read before, and 100 new ones
	python3 bench/landing.py --sluice $(BIN)/sluice

.PHONY: bench-pieces
bench-pieces: build ## Measure shuffles with small pieces, and with thousands of reduce tasks
	python3 bench/pieces.py $(BIN)/sluice bench/data

.PHONY: bench-tables
bench-tables: build bench/.venv-tables/.installed ## Compare the compaction of Iceberg and Delta tables with Spark, iceberg-go and deltalake
	bench/.venv-tables/bin/python bench/tables.py --sluice $(BIN)/sluice \
	  $(foreach flag,ROWS FILES CODEC PAIRS THREADS PEERS WORK,$(if $(BENCH_$(flag)),--$(shell tr A-Z a-z <<<$(flag)) $(BENCH_$(flag))))

.PHONY: bench-tpch
bench-tpch: build tool-duckdb bench/.venv/.installed ## Compare the answers to the 22 queries of TPC-H at scale factor 1 with DuckDB's
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/tpch.py bin/sluice bench/data

# The queries of these two are those of a checkout of github.com/duckdb/duckdb in the directory DUCKDB.
.PHONY: bench-tpcds check-duckdb-tests
bench-tpcds: build tool-duckdb bench/.venv/.installed ## Compare the answers to the 99 queries of TPC-DS, divided, with DuckDB's: DUCKDB=DIR; needs Maven
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/tpcds.py bin/sluice $(DUCKDB) bench/data
check-duckdb-tests: build tool-duckdb bench/.venv/.installed ## Compare the queries in DuckDB's own tests, divided, with DuckDB: DUCKDB=DIR
	SLUICE_DUCKDB=$(BIN)/duckdb bench/.venv/bin/python bench/duckdbtests.py bin/sluice $(DUCKDB) bench/data/duckdb

bench/.venv/.installed: bench/requirements.txt
bench/.venv-daft/.installed: bench/requirements-daft.txt
bench/.venv-tables/.installed: bench/requirements-tables.txt
bench/.venv/.installed bench/.venv-daft/.installed bench/.venv-tables/.installed:
	python3 -m venv $(@D)
	$(@D)/bin/pip install --quiet --disable-pip-version-check -r $<
	touch $@

##@ Develop

.PHONY: generate
generate: tool-buf tool-protoc-gen-go tool-protoc-gen-go-grpc tool-templ ## Generate the Go code of the protocols (proto/gen) and of the page (node/web/*_templ.go)
	$(BIN)/buf generate
	cd node/web && $(BIN)/templ generate -log-level warn

# Compares with a second generation, not with git, so uncommitted changes are checked, too.
.PHONY: generate-check
generate-check: tool-buf tool-protoc-gen-go tool-protoc-gen-go-grpc tool-templ ## Check that the generated code is up to date
	@fresh=$$(mktemp -d); trap 'rm -rf "$$fresh"' EXIT; \
	  $(BIN)/buf generate -o "$$fresh"; \
	  diff -r "$$fresh/proto/gen" proto/gen || { echo 'proto/gen is out of date: run make generate'; exit 1; }; \
	  mkdir -p "$$fresh/node/web" && cp go.mod "$$fresh" && cp node/web/*.templ "$$fresh/node/web"; \
	  (cd "$$fresh/node/web" && $(BIN)/templ generate -log-level warn); \
	  diff <(cd "$$fresh/node/web" && tail -n +1 *_templ.go) <(cd node/web && tail -n +1 *_templ.go) || \
	    { echo 'node/web/*_templ.go are out of date: run make generate'; exit 1; }

# The linter's cache has the paths of the checkout, and its keys do not, because of -trimpath. With a cache that two
# checkouts share, it would miss exclusions and generated files.
export GOLANGCI_LINT_CACHE := $(BIN)/.tools/lint-cache

.PHONY: lint
lint: tool-golangci-lint tool-buf lint-python ## Check formatting, vet, golangci-lint, the protocols, the released Go APIs and the Python package
	@unformatted=$$(gofmt -l .); \
	  [[ -z $$unformatted ]] || { printf 'not formatted with gofmt:\n%s\n' "$$unformatted"; exit 1; }
	$(BIN)/golangci-lint run ./...
	cd test && CGO_ENABLED=1 $(BIN)/golangci-lint run ./...
	$(BIN)/buf lint
	go test -count=1 -run TestReleasedAPIsAreKept ./internal/lint

.PHONY: lint-python
lint-python: python/.venv/.spark
	cd python && .venv/bin/ruff check --config pyproject.toml . ../bench ../.ci && .venv/bin/ruff format --config pyproject.toml --check . ../.ci && .venv/bin/mypy
	cd python && MYPYPATH=src .venv/bin/mypy --no-warn-return-any ../bench ../.ci/junit.py

.PHONY: go-env
go-env: ## Print the Go flags of these targets, for a shell: eval "$(make go-env)"
	@printf 'export GOFLAGS=%q\n' "$$GOFLAGS"

.PHONY: ci
ci: ## Run everything that CI runs
	.ci/run

.PHONY: clean
clean: ## Remove binaries and packages, and the data of demos, benchmarks and clusters
	rm -rf bin dist demo bench/data bench/.venv* python/.venv python/src/sluice/_bin $(BROWSER)/node_modules $(AZURITE)/node_modules .cluster deploy/s3/bin

# tool-NAME installs the tool pinned above as bin/NAME. The stamp has the
# version, so a new version is installed.
define tool
.PHONY: tool-$(1)
tool-$(1): $$(BIN)/.tools/$(1)@$$(lastword $$(subst @, ,$(2)))
$$(BIN)/.tools/$(1)@$$(lastword $$(subst @, ,$(2))):
	@echo 'building $(2) into bin/'
	@GOBIN=$$(BIN) go install $$(NO_INLINING) $(2) 2> >(grep -v '^go: downloading' >&2)
	@mkdir -p $$(@D) && rm -f $$(@D)/$(1)@* && touch $$@
endef
$(eval $(call tool,gotestsum,$(GOTESTSUM)))
$(eval $(call tool,protoc-gen-go,$(PROTOC_GEN_GO)))
$(eval $(call tool,protoc-gen-go-grpc,$(PROTOC_GEN_GO_GRPC)))
$(eval $(call tool,templ,$(TEMPL)))
$(eval $(call tool,versitygw,$(VERSITYGW)))

# The linter takes minutes to compile. Where micromamba works, it is the build of conda-forge.
LINTER_VERSION := $(lastword $(subst @v, ,$(GOLANGCI_LINT)))

.PHONY: tool-golangci-lint
tool-golangci-lint: $(BIN)/.tools/golangci-lint@v$(LINTER_VERSION)
$(BIN)/.tools/golangci-lint@v$(LINTER_VERSION):
	@echo 'installing golangci-lint $(LINTER_VERSION) into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && \
	  if micromamba create -y -q -p "$$dir/env" -c conda-forge golangci-lint=$(LINTER_VERSION) >/dev/null 2>&1; \
	  then install -m 755 "$$dir/env/bin/golangci-lint" $(BIN)/golangci-lint; else GOBIN=$(BIN) go install $(GOLANGCI_LINT); fi
	@mkdir -p $(@D) && rm -f $(@D)/golangci-lint@* && touch $@

# buf takes minutes to compile. Where npm works, it is the binary that its makers publish there.
BUF_VERSION := $(lastword $(subst @v, ,$(BUF)))
BUF_PACKAGE  = @bufbuild/buf-$(shell go env GOHOSTOS)-$(subst amd64,x64,$(shell go env GOHOSTARCH))@$(BUF_VERSION)

.PHONY: tool-buf
tool-buf: $(BIN)/.tools/buf@v$(BUF_VERSION)
$(BIN)/.tools/buf@v$(BUF_VERSION):
	@echo 'installing buf $(BUF_VERSION) into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && \
	  if (cd "$$dir" && npm pack --silent $(BUF_PACKAGE) && tar -xzf *.tgz) >/dev/null 2>&1; \
	  then install -m 755 "$$dir/package/bin/buf" $(BIN)/buf; else GOBIN=$(BIN) go install $(BUF); fi
	@mkdir -p $(@D) && rm -f $(@D)/buf@* && touch $@

# DuckDB's command-line program, from its Python package. The script that pip installs is not used: it starts the program
# as another process.
.PHONY: tool-duckdb
tool-duckdb: $(BIN)/.tools/duckdb@$(DUCKDB)
$(BIN)/.tools/duckdb@$(DUCKDB):
	@echo 'installing DuckDB $(DUCKDB) into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && \
	  python3 -m pip download --quiet --no-deps --only-binary=:all: --dest "$$dir" duckdb-cli==$(DUCKDB) && \
	  python3 -m zipfile -e "$$dir"/duckdb_cli-*.whl "$$dir" && \
	  mkdir -p $(BIN) && install -m 755 "$$dir/duckdb_cli/duckdb" $(BIN)/duckdb
	@mkdir -p $(@D) && rm -f $(@D)/duckdb@* && touch $@

.PHONY: tool-minio
tool-minio: $(BIN)/.tools/minio@$(MINIO)
$(BIN)/.tools/minio@$(MINIO):
	@echo 'installing MinIO $(MINIO) into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && \
	  micromamba create -y -q -p "$$dir/env" -c conda-forge minio-server=$(MINIO) >/dev/null && \
	  install -m 755 "$$dir/env/bin/minio" $(BIN)/minio
	@mkdir -p $(@D) && rm -f $(@D)/minio@* && touch $@

# The emulator of arm64: the one in PATH, or that of Debian. Its packages are only unpacked, because installing them
# registers the emulator in the kernel. From Debian 13 on, the first package has only links to the second.
.PHONY: tool-qemu
tool-qemu: $(QEMU)
$(QEMU):
	@echo 'installing qemu-aarch64-static into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && cd "$$dir" && \
	  if ! found=$$(command -v qemu-aarch64-static); then \
	    apt-get download -qq qemu-user-static qemu-user || { echo 'install qemu-user-static, or run apt-get update' >&2; exit 1; }; \
	    for package in *.deb; do dpkg -x "$$package" .; done; \
	    found=usr/bin/qemu-aarch64-static; \
	  fi && install -D -m 755 "$$found" $@
