# The gate, the release check, and those of their steps that need more than test.mk. test/parts/parts.go lists the steps
# of each part.

PART ?=
# Without PART the release check takes hours, so a misspelled name must not start it.
ifneq ($(and $(filter release-check,$(MAKECMDGOALS)),$(if $(PART),,all),$(PARTS)$(part)$(word 2,$(MAKECMDGOALS))),)
$(error name one part as in `make release-check PART=clouds`, or give no other argument for all parts)
endif

.PHONY: gate release-check
gate: tool-parts ## Run what CI runs: make test, the linters and end-to-end tests; needs Python and a C compiler
	@$(BIN)/parts run gate
release-check: tool-parts ## Run all other tests, for hours, or one PART=NAME, most within 25 minutes; PART=list names them
	@$(BIN)/parts run $(PART)

# Downloads run next to the compilation. A download that fails here is repeated by the step that needs it.
.PHONY: install-gate
install-gate: check-python modules
	@$(MAKE) --keep-going test-modules tool-buf tool-duckdb tool-golangci-lint \
	  $(SPARK_TYPES)/.installed python/.venv/.tables python/.venv/.docs & \
	  status=0; $(MAKE) build tool-versitygw tool-gotestsum || status=$$?; wait; exit $$status

# system-NAME installs a package of the system, if its program is missing.
system-%:
	@.ci/install $*

e2e.gate e2e.guards e2e.e2e e2e.faults e2e.versions python.gate python.guards: python/.venv/.tables
unit.slow e2e.catalogs: system-postgres
unit.slow: system-pgbouncer
unit.python e2e.python: system-java python/.venv/.spark
python.python: system-java wheel python/.venv/.spark
e2e.tables e2e.keep e2e.iceberg e2e.trino: system-java
e2e.uneven e2e.catalogs: system-java python/.venv/.spark python/.venv/.tables
e2e.delta: system-java tool-minio
e2e.delta e2e.iceberg: python/.venv/.spark python/.venv/.tables
e2e.clouds: system-java system-node python/.venv/.spark test/azurite/node_modules/.installed
e2e.chaos e2e.hosts e2e.launch: check-root system-ip
e2e.launch: system-slurm system-ssh

.PHONY: check-root
check-root:
	@[[ $$(id -u) == 0 ]] || { echo 'this part creates networks and mounts disks: run it as root' >&2; exit 1; }

# ---- race

# The packages that run for long keep their inlining. The pointers of the codecs are not checked.
RACE := -race $(NO_INLINING) -gcflags=$(MODULE)/...=-dwarf=false '-gcflags=github.com/klauspost/...=-dwarf=false -d=checkptr=0'
WITH_RACE := export CGO_ENABLED=1 GORACE=atexit_sleep_ms=0
# The packages that start goroutines, or run their tests in parallel, or have a test that names the part. The generator
# runs in the tests of others, and the planner of queries only waits for DuckDB.
STARTS_GOROUTINES := ^[[:space:]]+go [a-z]|\.Go\(|parallel\.(Each|Crew|New)|t\.Parallel\(|testpart\.Only\(.*"race"
CONCURRENT = $(sort $(addprefix ./,$(dir $(shell git grep --untracked -lE '$(STARTS_GOROUTINES)' -- '*.go' \
  ':!test/' ':!internal/lint/' ':!shuffle/gen/' ':!plan/query/'))))

.PHONY: unit.race e2e.race
# With -short, because other parts try every step that can fail, and every random data set.
unit.race: test-tools
	@echo 'running the unit tests with the race detector'
	@$(WITH_RACE) && $(call go-tests,unit,test race,$(RACE) -short,$(CONCURRENT))
# Tests kill most of their processes and do not see an exit code, so the detector writes its reports to files.
e2e.race: SLUICE = $(BIN)/race/sluice
e2e.race: test-modules test-tools
	@echo 'running end-to-end tests on a binary with the race detector'
	@rm -rf $(BIN)/race/found && mkdir -p $(BIN)/race/found && ln -sf ../duckdb $(BIN)/race/duckdb
	@CGO_ENABLED=1 $(GOBUILD) $(RACE) -o $(SLUICE) ./cmd/sluice
	@status=0; \
	  ($(IN_E2E) GORACE='atexit_sleep_ms=0 log_path=$(BIN)/race/found/race' && $(call go-tests,e2e,race,-parallel 2)) || status=$$?; \
	  for report in $(BIN)/race/found/*; do [[ ! -e $$report ]] || { cat "$$report"; status=1; }; done; exit $$status

# ---- deployment

# The tests on Kubernetes run if REGISTRY or LOAD is given (test-kubernetes).
.PHONY: e2e.deployment page.deployment lint-workflows
e2e.deployment: build test-modules test-tools system-docker tool-helm tool-kubectl tool-prometheus \
  $(if $(REGISTRY)$(LOAD),image image-s3)
	@echo 'running the tests of the image, of Compose, of the chart and of monitoring'
	@$(IN_E2E) && ../.ci/with-docker bash -euc '$(subst ','\'',$(call go-tests,e2e,deployment,$(E2E_FLAGS)))'

# The page needs Node.js 20 or later, and Chromium: chromium in PATH, or SLUICE_CHROMIUM=PATH.
page.deployment: build tool-parts system-chromium system-node test/browser/node_modules/.installed
	@echo 'running the tests of the page'
	@cd test/browser && node_modules/.bin/tsc && SLUICE_BIN=$(SLUICE) node --test --test-reporter=spec \
	  $(if $(REPORTS),--test-reporter-destination=stdout --test-reporter=junit --test-reporter-destination=$(REPORTS)/$@.xml) \
	  $$($(BIN)/parts select page deployment)

lint-workflows: tool-actionlint
	$(BIN)/actionlint

# The cluster needs a default storage class, or 30 free volumes of 10Gi. Without a registry, LOAD is the command that
# loads an image into the cluster, such as "kind load docker-image".
export SLUICE_TEST_REGISTRY := $(REGISTRY)
export SLUICE_TEST_LOAD     := $(LOAD)

.PHONY: test-kubernetes
test-kubernetes: build test-modules tool-helm ## Install the chart and the manifests on the cluster that kubectl uses: REGISTRY=HOST or LOAD=COMMAND
	@[[ -n '$(REGISTRY)$(LOAD)' ]] || { echo 'give REGISTRY=HOST for docker push, or LOAD=COMMAND that loads an image into the cluster'; exit 1; } >&2
	@$(MAKE) --no-print-directory image image-s3
	$(IN_E2E) && go test -count=1 -timeout 2h -v $(GOTESTFLAGS) ./kubernetes

# ---- platforms

# The tag portable replaces the files _linux.go and _darwin.go by the files _portable.go.
PORTABLE := -tags=$(TAGS),portable
# The tag sluice_noasm replaces our assembly by its Go versions. The libraries keep theirs.
NOASM := -tags=$(TAGS),sluice_noasm
ASSEMBLY_PACKAGES = $(sort $(dir $(shell git ls-files '*_amd64.s' | sed 's,^,./,')))
NEON_PACKAGES     = $(sort $(dir $(shell git ls-files '*_arm64.s' | sed 's,^,./,')))

.PHONY: unit.platforms e2e.platforms unit-arm64 unit-noasm bench-neon
unit.platforms: test-tools
	@echo 'running the unit tests with the portable files'
	@$(call go-tests,unit,test platforms,$(PORTABLE))
e2e.platforms: SLUICE = $(BIN)/portable/sluice
e2e.platforms: test-modules test-tools tool-qemu
	@echo 'running end-to-end tests with the portable files, and on linux/arm64'
	@$(GOBUILD) $(PORTABLE) -o $(SLUICE) ./cmd/sluice
	@GOARCH=arm64 $(GOBUILD) -o $(BIN)/arm64/sluice ./cmd/sluice
	@$(IN_E2E) && $(call go-tests,e2e,platforms,$(E2E_FLAGS))
unit-arm64: test-tools tool-qemu
	@echo 'running the unit tests of the packages with assembly on linux/arm64'
	@export GOARCH=arm64 && $(call go-tests,unit,test,-exec $(QEMU) -short,$(ASSEMBLY_PACKAGES))
unit-noasm: test-tools
	@echo 'running the unit tests of the packages with assembly, and of CSV, without the assembly'
	@$(call go-tests,unit,test,$(NOASM),$(ASSEMBLY_PACKAGES) ./formats/csv)
# Without -o, go test removes the names of the functions, which the trace needs.
bench-neon: modules tool-qemu ## Count the instructions of the NEON kernels and of their Go versions, in an emulator
	@go build -o $(BIN)/neon ./bench/neon
	@GOARCH=arm64 go test -count=1 -v -o $(BIN)/arm64/ -exec '$(BIN)/neon $(QEMU)' $(NEON_PACKAGES)

# ---- release

# The packages of test/ that use DuckDB need a C compiler for macOS. TestTypesOnMacOS checks their types in the
# part slow.
.PHONY: vet-darwin
vet-darwin: modules test-modules
	@echo 'vetting darwin/arm64'
	@export GOOS=darwin GOARCH=arm64 && go vet -tags=$(DARWIN_TAGS) ./... && cd test && \
	  with_cgo=$$(CGO_ENABLED=1 go list -test -f '{{.ImportPath}} {{.Deps}}' ./... | sed -n '/duckdb-go/s/\(\.test\)\{0,1\} .*//p') && \
	  go vet -tags=$(DARWIN_TAGS) $$(CGO_ENABLED=1 go list ./... | grep -vxF "$$with_cgo")

e2e.release: release

# ---- faults, vulnerabilities

.PHONY: planted-bugs
planted-bugs: modules $(REPORTER)
	@$(GOTEST) $(GOTESTFLAGS) -tags=$(TAGS),plantedbugs -run Planted ./coordinator/sim

# VULNDB is the URL of Go's vulnerability database, or a directory with a copy of it or a clone of golang/vulndb.
export GOVULNDB := $(or $(if $(findstring ://,$(VULNDB)),$(VULNDB),$(abspath $(VULNDB))),$(GOVULNDB))

.PHONY: e2e.vulnerabilities
e2e.vulnerabilities: modules tool-parts tool-govulncheck $(REPORTER)
	@$(IN_E2E) && $(subst pkgname,standard-verbose,$(call go-tests,e2e,vulnerabilities,-v))
