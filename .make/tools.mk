# Installs the programs and packages that other targets need.

# Tools with fixed versions. buf 1.74 and 1.75 cannot be installed from the Go module
# proxy, which lacks the versions of their dependencies.
GOLANGCI_LINT      := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2
BUF                := github.com/bufbuild/buf/cmd/buf@v1.73.0
PROTOC_GEN_GO      := google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
PROTOC_GEN_GO_GRPC := google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2
# The generator of the page; go.mod has the same version of its library.
TEMPL              := github.com/a-h/templ/cmd/templ@v0.3.1118
# Writes the results of tests as JUnit files, for CI.
GOTESTSUM          := gotest.tools/gotestsum@v1.13.0
# The S3 server of the tests.
VERSITYGW          := github.com/versity/versitygw/cmd/versitygw@v1.8.0
# The S3 server on which the tests of tables run Sluice next to deltalake.
MINIO              := 2025.01.20.14.49.07
# DuckDB's command-line program, which runs the SQL of jobs with programs.
DUCKDB_VERSION     := 2.0.1
GOVULNCHECK        := golang.org/x/vuln/cmd/govulncheck@v1.11.0
ACTIONLINT         := github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
HELM               := 4.2
KUBECTL            := 1.34

# Tools, and the race detector, need packages that the build has not compiled. Without inlining that is faster.
NO_INLINING := '-gcflags=all=-dwarf=false -l' -gcflags=std=-dwarf=false

# The pinned packages of the tests need this version; the Python package itself runs with 3.10. The python3 of macOS is
# older, and a newer one often has only a name with its number.
PYTHON_NEEDED := 3.11
PYTHON_SUITS  := -c 'import sys, ensurepip; sys.exit(sys.version_info < tuple(map(int, "$(PYTHON_NEEDED)".split("."))))'
PYTHON3 ?= $(shell for p in python3 python3.14 python3.13 python3.12 python3.11; do \
  if $$p $(PYTHON_SUITS) 2>/dev/null; then echo $$p; exit; fi; done; echo python3)

.PHONY: check-python
check-python:
	@$(PYTHON3) $(PYTHON_SUITS) 2>/dev/null || { \
	  echo "the tests need Python $(PYTHON_NEEDED) or later with venv, and $(PYTHON3) is: $$($(PYTHON3) --version 2>&1)"; \
	  echo 'Install it (macOS: brew install python; Debian: apt-get install python3-venv), or give PYTHON3=PATH'; \
	  exit 1; } >&2

PYTHON := python/.venv/bin/python
PIP    := $(PYTHON) -m pip --quiet --disable-pip-version-check

# `rm -r DIR/*` leaves the hidden stamps.
.PHONY: $(foreach venv,python/.venv $(wildcard bench/.venv*),$(if $(wildcard $(venv)/bin/python),,$(venv)/.installed))

python/.venv/.installed: python/requirements-dev.txt | check-python
	@echo 'installing $< into python/.venv'
	@$(PYTHON3) -m venv python/.venv
	@$(PIP) install --no-compile -r $<
	@touch $@

# Packages that only some parts need.
python/.venv/.spark python/.venv/.tables python/.venv/.docs: python/.venv/.%: python/requirements-%.txt python/.venv/.installed
	@echo 'installing $< into python/.venv'
	@$(PIP) install --no-compile -r $<
	@touch $@

# The type checker needs only the Python files of Spark. Its client has them in 2 MB, and pyspark in over 400. The two
# packages have the same files, so the client has a directory of its own.
SPARK_TYPES := python/.venv/spark-types
$(SPARK_TYPES)/.installed: python/requirements-spark.txt python/.venv/.installed
	@echo 'installing the types of Spark into $(@D)'
	@rm -rf $(@D) && $(PIP) install --no-compile --no-deps --target $(@D) $$(sed -n 's/^pyspark==/pyspark-client==/p' $<)
	@touch $@

%/node_modules/.installed: %/package-lock.json
	@echo 'installing $< into $(@D)'
	@cd $* && npm ci --silent --ignore-scripts --no-audit --no-fund
	@touch $@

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
$(eval $(call tool,govulncheck,$(GOVULNCHECK)))
$(eval $(call tool,actionlint,$(ACTIONLINT)))
$(eval $(call tool,templ,$(TEMPL)))
$(eval $(call tool,versitygw,$(VERSITYGW)))

# A tool that was removed by hand is installed again.
STAMPS := $(wildcard $(BIN)/.tools/*@*)
.PHONY: $(foreach stamp,$(STAMPS),$(if $(wildcard $(BIN)/$(firstword $(subst @, ,$(notdir $(stamp))))),,$(stamp)))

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
tool-duckdb: $(BIN)/.tools/duckdb@$(DUCKDB_VERSION)
$(BIN)/.tools/duckdb@$(DUCKDB_VERSION): | check-python
	@echo 'installing DuckDB $(DUCKDB_VERSION) into bin/'
	@dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && \
	  $(PYTHON3) -m venv "$$dir/venv" && \
	  "$$dir/venv/bin/pip" download --disable-pip-version-check --quiet --no-deps --only-binary=:all: --dest "$$dir" duckdb-cli==$(DUCKDB_VERSION) && \
	  $(PYTHON3) -m zipfile -e "$$dir"/duckdb_cli-*.whl "$$dir" && \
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
QEMU := $(BIN)/qemu-aarch64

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

# Helm, kubectl and Prometheus are those in PATH. Otherwise the first two come from conda-forge. Debian's package of
# Prometheus is only unpacked, because installing it starts a server.
.PHONY: tool-helm tool-kubectl tool-prometheus
tool-helm:
	@command -v helm >/dev/null || [[ -x $(BIN)/helm ]] || { \
	  echo 'installing Helm $(HELM) into bin/'; \
	  dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && \
	  micromamba create -y -q -p "$$dir/env" -c conda-forge kubernetes-helm=$(HELM) >/dev/null && \
	  install -m 755 "$$dir/env/bin/helm" $(BIN)/helm; } || { echo 'put helm or micromamba into PATH' >&2; exit 1; }
tool-kubectl:
	@command -v kubectl >/dev/null || [[ -x $(BIN)/kubectl ]] || { \
	  echo 'installing kubectl $(KUBECTL) into bin/'; \
	  dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && \
	  micromamba create -y -q -p "$$dir/env" -c conda-forge kubernetes-client=$(KUBECTL) >/dev/null && \
	  install -m 755 "$$dir/env/bin/kubectl" $(BIN)/kubectl; } || { echo 'put kubectl or micromamba into PATH' >&2; exit 1; }
tool-prometheus:
	@{ command -v prometheus && command -v promtool; } >/dev/null || [[ -x $(BIN)/promtool ]] || { \
	  echo 'installing Prometheus into bin/'; \
	  dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && mkdir -p $(BIN) && cd "$$dir" && \
	  { apt-get download -qq prometheus promtool || apt-get download -qq prometheus; } 2>/dev/null && \
	  for package in *.deb; do dpkg -x "$$package" .; done && \
	  install -m 755 usr/bin/{prometheus,promtool} $(BIN); } || \
	  { echo 'put prometheus and promtool into PATH, or run apt-get update' >&2; exit 1; }
