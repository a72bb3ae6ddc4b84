# Generates code, and checks it without running it.

##@ Develop

.PHONY: generate
generate: check-go tool-buf tool-protoc-gen-go tool-protoc-gen-go-grpc tool-templ ## Generate the Go code of the protocols (proto/gen) and of the page (node/web/*_templ.go)
	$(BIN)/buf generate
	cd node/web && $(BIN)/templ generate -log-level warn

# Compares with a second generation, not with git, so uncommitted changes are checked, too.
.PHONY: generate-check
generate-check: check-go tool-buf tool-protoc-gen-go tool-protoc-gen-go-grpc tool-templ ## Check that the generated code is up to date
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

# Like the compiler, the linter collects no garbage below a limit, which saves a fifth of its time.
LINTER := GOGC=off GOMEMLIMIT=4GiB $(BIN)/golangci-lint

.PHONY: lint
lint: tool-golangci-lint tool-buf lint-python docs ## Check formatting, vet, golangci-lint, the protocols, the Python package and the site
	@unformatted=$$(gofmt -l .); \
	  [[ -z $$unformatted ]] || { printf 'not formatted with gofmt:\n%s\n' "$$unformatted"; exit 1; }
	$(LINTER) run ./...
	cd test && CGO_ENABLED=1 $(LINTER) run ./...
	$(BIN)/buf lint

MYPY := PYTHONPATH=$(CURDIR)/$(SPARK_TYPES) .venv/bin/mypy

.PHONY: lint-python
lint-python: $(SPARK_TYPES)/.installed python/.venv/.docs
	cd python && .venv/bin/ruff check --config pyproject.toml . ../bench ../test ../.make && .venv/bin/ruff format --config pyproject.toml --check . && $(MYPY)
	cd python && MYPYPATH=src $(MYPY) --no-warn-return-any ../bench ../.make/site_hooks.py
	cd python && MYPYPATH=src:tests $(MYPY) --no-warn-return-any tests/uneven tests/regression tests/drifting

.PHONY: time-zones
time-zones: ## Renew the time zones in the binary (internal/timezone) from the newest tzdata on PyPI
	@wheels=$$(mktemp -d); trap 'rm -rf "$$wheels"' EXIT; \
	  python3 -m pip download --quiet --no-deps --only-binary :all: --dest "$$wheels" tzdata; \
	  python3 internal/timezone/renew.py "$$wheels"/*.whl

.PHONY: screenshot
screenshot: build test/browser/node_modules/.installed ## Make the picture of the page again, docs/images/job.png
	cd test/browser && SLUICE_BIN=$(SLUICE) node screenshot.js $(CURDIR)/docs/images/job.png

.PHONY: go-env
go-env: ## Print the Go flags of the build and the gate, to reuse what they have compiled: eval "$(make go-env)"
	@printf 'export GOFLAGS=%q\n' "$$GOFLAGS"
