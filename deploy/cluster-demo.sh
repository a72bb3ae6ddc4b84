#!/usr/bin/env bash
# `make cluster-demo`: starts the compose cluster, generates the event data in it,
# submits the event job, shows its receipt and stops everything again, also when a
# step fails. Data and receipt stay in .cluster/lake for a look.
#
#   DEMO_ROWS, DEMO_FILES   size of the data set (2,000,000 rows in 200 files)
#   COMPOSE_FILE            docker-compose.ha.yml for three coordinators
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

rows=${DEMO_ROWS:-2000000}
files=${DEMO_FILES:-200}
lake=.cluster/lake

# Uses a separate project on any free port, so that a cluster of `make up` is
# neither used nor stopped.
export COMPOSE_PROJECT_NAME=sluice-demo SLUICE_PORT= SLUICE_PORT_2= SLUICE_PORT_3= SLUICE_S3_PORT=
export SLUICE_PAGE_PORT= SLUICE_PAGE_PORT_2= SLUICE_PAGE_PORT_3=
compose=deploy/compose.sh
services=(coordinator executor-1 executor-2 executor-3)
more=()
if [[ ${COMPOSE_FILE:-} == *ha* ]]; then
  services=(coordinator-1 coordinator-2 coordinator-3 executor-1 executor-2 executor-3)
  more=(s3) # it has no health check
fi

say() { printf '\n== %s\n' "$*"; }

# quietly shows the output of a command only if it fails.
quietly() {
  local said
  said=$("$@" 2>&1) || { local status=$?; echo "$said" >&2; return "$status"; }
}

# client runs the command line in the cluster, without the messages of compose.
client() {
  { "$compose" run --rm -T client "$@" </dev/null 2>&1 >&3 | sed -u -E '/^ *(Creating|Container) /d' >&2; } 3>&1
}

stop() {
  local status=$?
  trap - EXIT
  if ((status != 0)); then
    say "failed (exit $status); the services' last words:"
    "$compose" logs --no-color --tail=40 || true
  fi
  say "stopping"
  quietly "$compose" down -v --remove-orphans --timeout 10 || status=$((status ? status : 1))
  exit "$status"
}

# wait_healthy returns when every service passes its health check. Compose 1.29
# has no `up --wait`, so it asks the engine.
wait_healthy() {
  local deadline=$((SECONDS + 90)) service state
  for service in "${services[@]}"; do
    while :; do
      state=$(docker inspect --format '{{.State.Status}}/{{.State.Health.Status}}' "$("$compose" ps -q "$service")")
      [[ $state == running/healthy ]] && break
      if [[ $state == */unhealthy || $state == exited/* || $state == dead/* ]] || ((SECONDS > deadline)); then
        echo "cluster-demo: $service is $state after ${SECONDS} s" >&2
        return 1
      fi
      sleep 0.5
    done
    echo "$service is healthy"
  done
}

# The first call finds out whether an engine answers, before the trap would ask it to stop.
"$compose" ps >/dev/null
trap stop EXIT
trap 'exit 130' INT TERM

rm -rf "$lake/landing" "$lake/mart" "$lake/receipt.json"

say "starting ${services[*]}${more[*]+ ${more[*]}}"
quietly "$compose" up -d "${services[@]}" ${more[@]+"${more[@]}"}
wait_healthy

say "generating $rows rows in $files files"
client gen events --out /lake/landing --rows "$rows" --files "$files"

say "submitting deploy/job-events.yaml"
client submit -f /jobs/job-events.yaml --wait --receipt /lake/receipt.json

say "the result is in $lake/mart, the receipt in $lake/receipt.json"
