# Builds the images, and runs clusters with Docker Compose.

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
	@echo 'building sluice:duckdb with DuckDB $(DUCKDB_VERSION)'
	$(call docker-build,sluice:$(VERSION)-duckdb -t sluice:duckdb,-f deploy/Dockerfile.duckdb .)

# The S3 server of docker-compose.ha.yml, built like our own binary: static, from the module proxy.
.PHONY: image-s3
image-s3: docker-engine ## Build the image of the S3 server, sluice-s3:latest
	@mkdir -p deploy/s3/bin/{data/lake,tmp} && chmod 1777 deploy/s3/bin/{data,data/lake,tmp}
	@echo 'building sluice-s3:latest ($(VERSITYGW))'
	@GOBIN=$(CURDIR)/deploy/s3/bin CGO_ENABLED=0 go install -trimpath -ldflags '-s -w' $(VERSITYGW)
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
