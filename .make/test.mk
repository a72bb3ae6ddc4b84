# Runs the tests of one part. Each test names its part in its own file; test/parts explains how.
#
#   unit.PART      those in the product's packages
#   e2e.PART       those in test/, which is a separate module because DuckDB needs cgo and the product does not
#   python.PART    those of the Python package

##@ Test

GOTESTFLAGS ?=
PACKAGES    ?=
# For each package. On a busy machine the end-to-end tests take longer than the ten minutes that Go allows.
TEST_TIME := 60m

# With REPORTS=DIR each target writes its results to DIR/TARGET.xml, in the format of JUnit.
REPORTS ?=
REPORTER := $(if $(REPORTS),tool-gotestsum)
GOTEST = $(if $(REPORTS),$(BIN)/gotestsum --format pkgname --hide-summary skipped --junitfile $(REPORTS)/$@.xml --,go test) \
  -timeout $(TEST_TIME)

# $(call go-tests,KIND,PARTS,FLAGS,PACKAGES) runs the tests of some parts, by default in all packages that have one.
# Without any -run, slow unit tests would skip themselves.
# Go's cache of results knows no file outside the module, so it would not notice another bin/sluice.
go-tests = selection=$$($(BIN)/parts select $(1) $(2)) && read -r flag names packages <<<"$$selection" && \
  $(GOTEST) -run . $$flag "$$names" $(if $(filter e2e,$(1)),-count=1) $(3) $(GOTESTFLAGS) $(or $(PACKAGES),$(4),$$packages)

# All packages share one binary; otherwise each would build its own. Tests call make, which must not get these options.
# Many tests wait for processes, so more of them run at a time than a small machine has cores.
SLUICE   = $(BIN)/sluice
IN_E2E   = cd test && export MAKEFLAGS= CGO_ENABLED=1 SLUICE_BIN=$(SLUICE) PATH="$$PATH:$(BIN)"
E2E_FLAGS = -parallel 4

# In the gate, the caller's flags are those of the static binary.
.PHONY: test
test: check-go $(REPORTER) ## Run the quick tests, which need only Go; the same as go test ./...
	@$(AS_CALLER) $(GOTEST) $(GOTESTFLAGS) $(or $(PACKAGES),./...)

.PHONY: tool-parts test-tools
tool-parts: check-go
	@cd test && go build -o $(BIN)/parts ./parts
test-tools: modules tool-parts tool-versitygw tool-duckdb $(REPORTER)

unit.%: test-tools
	@echo 'running the unit tests of the part $*'
	@$(call go-tests,unit,$*)
e2e.%: build test-modules test-tools
	@echo 'running the end-to-end tests of the part $*'
	@$(IN_E2E) && $(call go-tests,e2e,$*,$(E2E_FLAGS))
# The wheel is tested in environments of its own, everything else with the sources.
python.%: build python/.venv/.installed test-tools
	@echo 'running the Python tests of the part $*'
	@files=$$($(BIN)/parts select python $*) && cd python && export SLUICE_BINARY=$(SLUICE) PYTHONPATH=src && \
	  SLUICE_WHEEL=$$(ls $(CURDIR)/dist/sluice_engine-$(VERSION)-*.whl 2>/dev/null || true) \
	  .venv/bin/pytest $(if $(REPORTS),--junitxml $(REPORTS)/$@.xml) $$files
