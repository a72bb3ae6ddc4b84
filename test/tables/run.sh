#!/usr/bin/env bash
# The checks of tables that need Java, for `make test-tables`: run.sh BINARY KIT WORK PORT HISTORIES
#
# KIT has the awkward tables and their judge. WORK receives Spark, the catalogs and the tables: 2 GB. The catalogs use
# the ports from PORT to PORT+108 on 127.0.0.1. All checks run, also after one has failed.
set -euo pipefail
sluice=$(realpath "$1") kit=$(realpath -m "$2") port=$4 histories=$5
[[ -x $kit/catalog-up.sh ]] || { echo "$kit is not the kit of tables: give TABLES_KIT=DIR" >&2; exit 2; }
WORK=$(realpath -m "$3")
export WORK PYTHONPATH=$kit PYTHONDONTWRITEBYTECODE=1 AWS_EC2_METADATA_DISABLED=true SLUICE_BIN=$sluice
python=$WORK/venv/bin/python
cd "$(dirname "$0")"

trap '"$kit/catalog-up.sh" down' EXIT
"$kit/catalog-up.sh" up "$port"
if [[ ! -e $WORK/tables-made ]]; then
  "$python" "$kit/make_tables.py"
  touch "$WORK/tables-made"
fi

failed=()
check() { # NAME COMMAND...
  echo "== $1"
  "${@:2}" || failed+=("$1")
}

# The judge has its relay before the catalog at PORT+4.
judge_on_a_cluster() (
  dir=$(mktemp -d) at=127.0.0.1:$((port + 10))
  trap 'kill $(jobs -p) || true; wait; rm -rf "$dir"' EXIT
  "$sluice" coordinator --listen "$at" --http 127.0.0.1:0 --data-dir "$dir/journal" --allow "$WORK/lake" \
    --allow "http://127.0.0.1:$((port + 4))" 2>"$WORK/run/coordinator.log" &
  for n in 1 2; do
    "$sluice" executor --coordinator "$at" --listen 127.0.0.1:0 --http 127.0.0.1:0 --temp-dir "$dir/$n" \
      2>"$WORK/run/executor-$n.log" &
  done
  for _ in {1..100}; do
    "$sluice" get executors --coordinator "$at" >/dev/null 2>&1 && break
    sleep 0.2
  done
  "$python" "$kit/judge.py" --strict --twice --delta "${sluice@Q} compact {dir} --coordinator $at" \
    --iceberg "${sluice@Q} compact {table} --catalog {catalog} --coordinator $at"
)

check_on_s3() (
  variables=$("$kit/catalog-up.sh" s3 $((port + 100))) || exit
  eval "$variables"
  "$python" check_streams.py "$sluice" weed
)

check judge "$python" "$kit/judge.py" --sluice "$sluice" --strict --twice
check 'judge, on a cluster' judge_on_a_cluster
check 'judge, with expiry' "$python" "$kit/judge.py" --strict --twice --expires \
  --iceberg "${sluice@Q} compact {table} --catalog {catalog} --expire-snapshots 0s"
check "Iceberg's Java library" go test -count=1 -timeout 3h . -histories "$histories" \
  -java "$(grep iceberg-spark-runtime "$WORK/ivy/spark.txt"):$WORK/jars/*"
for script in check_*.py; do
  check "$script" "$python" "$script" "$sluice"
done
check 'check_streams.py on S3' check_on_s3
((${#failed[@]} == 0)) || { printf 'failed: %s\n' "${failed[@]}" >&2; exit 1; }
