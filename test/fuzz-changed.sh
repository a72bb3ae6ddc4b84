#!/usr/bin/env bash
# fuzz-changed.sh COMMIT INPUTS runs each fuzz test whose package, or a package or module that it imports, differs from
# COMMIT; all of them if the history lacks the commit. INPUTS is a number such as 2000x: where a time ends in the middle of
# an input, Go reports a failure.
#
# Only the packages of this module report their coverage to the fuzzer, so no other package is compiled again.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
since=$1 inputs=$2
module=$(go list -m)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# $work/changed has the import paths of the changed packages, and the paths of the modules with another version.
known=
if git rev-parse --quiet --verify "$since^{commit}" >/dev/null; then
  known=1
  { git diff --name-only "$since"; git ls-files --others --exclude-standard; } |
    sed -E "s,^,$module/,; s,/testdata/.*|/[^/]*\$,," >"$work/changed"
  git diff "$since" -- go.mod | awk '/^\+(\t|require )/ { print $2 }' >>"$work/changed"
fi

changed() {
  [[ -n $known ]] || return 0
  go list -test -deps -f '{{.ImportPath}}{{with .Module}}{{if not .Main}}{{"\n"}}{{.Path}}{{end}}{{end}}' "./$1" >"$work/imports" || exit
  grep -qxFf "$work/changed" "$work/imports"
}

for dir in $(git grep -lE '^func Fuzz' -- '*_test.go' | xargs dirname | sort -u); do
  if ! changed "$dir"; then
    echo "$dir: unchanged since $since"
    continue
  fi
  go test -c -gcflags="$module/...=-dwarf=false -d=libfuzzer" -o "$work/test" "./$dir"
  for target in $(cd "$dir" && "$work/test" -test.list '^Fuzz'); do
    echo "$dir: $target, $inputs"
    (cd "$dir" && "$work/test" -test.run '^$' -test.fuzz "^$target\$" -test.fuzztime "$inputs" -test.fuzzminimizetime 20x \
      -test.fuzzcachedir "$work/cache") >"$work/log" 2>&1 </dev/null || { cat "$work/log"; exit 1; }
    ! grep 'not built with coverage' "$work/log" || exit 1
  done
done
