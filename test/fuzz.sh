#!/usr/bin/env bash
# fuzz.sh TIME [DIRECTORY...] runs the fuzz tests of some packages, or of all. TIME is that of each test, such as 1m, or a
# number of inputs such as 2000x. A number is safer: where a time ends in the middle of an input, Go can report a failure.
#
# Only the packages of this module report their coverage to the fuzzer, so no other package is compiled again.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
time=$1
module=$(go list -m)
corpus=$(go env GOCACHE)/fuzz/$module
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

files=$(git grep --no-index --exclude-standard -lE '^func Fuzz' -- "${@:2}" ':!*.md') || { echo "no fuzz test was found in ${*:2}" >&2; exit 1; }
status=0
for dir in $(xargs -n1 dirname <<<"$files" | sort -u); do
  go test -c -gcflags="$module/...=-dwarf=false -d=libfuzzer" -o "$work/test" "./$dir"
  targets=$(cd "$dir" && "$work/test" -test.list '^Fuzz')
  for target in $targets; do
    echo "$dir: $target, $time"
    (cd "$dir" && "$work/test" -test.run '^$' -test.fuzz "^$target\$" -test.fuzztime "$time" -test.fuzzminimizetime 20x \
      -test.fuzzcachedir "$corpus/$dir") >"$work/log" 2>&1 </dev/null || { cat "$work/log"; status=1; }
    grep -q '^fuzz: elapsed' "$work/log" || { echo "$target got no inputs"; status=1; }
    ! grep 'not built with coverage' "$work/log" || status=1
  done
done
exit "$status"
