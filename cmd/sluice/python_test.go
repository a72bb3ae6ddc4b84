package main

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/model"
)

// pythonPath has the options of the Python package. They follow from the flags.
const pythonPath = "../../python/src/sluice/_keys.py"

const pythonHead = `"""The options of each command. Written by ` + "`go test ./cmd/sluice -run TestPython -rewrite`" + `; do not edit."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import date, timedelta
from typing import TYPE_CHECKING, Literal, TypedDict

from sluice._paths import Path

if TYPE_CHECKING:
    from typing import TypeAlias

Names: TypeAlias = "str | Iterable[str]"
Size: TypeAlias = "int | str"
"""A number of bytes, or a string such as "128MB" or "512MiB"."""
State: TypeAlias = "int | str | date"
"""A Delta version, an Iceberg snapshot id, tag or branch, or a time (in UTC unless it has a zone)."""
Time: TypeAlias = "str | timedelta"
"""A timedelta, or a string such as "30s", "2h" or "7d"."""
Storage: TypeAlias = "Mapping[str, object]"
"""The credentials, region and endpoint of an object store, with the same keys as in Polars and deltalake."""


class StoreOptions(TypedDict, total=False):
    """Settings for object stores, which are used instead of the ones in your environment."""

    storage_options: Storage | None


class TLSOptions(StoreOptions, total=False):
    """The PEM files for connecting to a cluster with TLS: its CA, and your certificate and private key."""

    tls_ca: Path | None
    tls_cert: Path | None
    tls_key: Path | None
`

// tlsKeys are the arguments of TLSOptions.
var tlsKeys = []string{"tls_ca", "tls_cert", "tls_key"}

// ofRows are the options of input files that apply to rows that a program sends, too.
var ofRows = []string{"select", "where", "limit", "type", "max_record_size", "catalog", "merge_schema"}

func TestPythonOptionsFollowFromTheFlags(t *testing.T) {
	var b strings.Builder
	b.WriteString(pythonHead)
	class := func(name, verb, help string, has func(*pflag.Flag) bool) {
		c, _, err := testRoot().Find([]string{verb})
		if err != nil {
			t.Fatal(err)
		}
		base := "StoreOptions"
		if c.Flags().Lookup(flagOf(tlsKeys[0])) != nil {
			base = "TLSOptions"
		} else if verb == "verify" {
			base = "ReadOptions"
		}
		fmt.Fprintf(&b, "\n\nclass %s(%s, total=False):\n    \"\"\"%s\"\"\"\n\n", name, base, help)
		for _, key := range jobKeys() {
			if f := c.Flags().Lookup(flagOf(key)); f != nil && key != "out" && key != "input" && has(f) {
				fmt.Fprintf(&b, "    %s: %s\n", key, pythonType(f))
			}
		}
	}
	all := func(*pflag.Flag) bool { return true }
	class("JobOptions", "repartition", "The options of `repartition`, `plan` and `run`.",
		func(f *pflag.Flag) bool { return f.Name != "every" }) // a call returns one receipt
	class("LayoutOptions", "repartition", "The options of `write_dataset` and `Writer`.",
		func(f *pflag.Flag) bool {
			return f.Name != "mode" && f.Name != "partition-by" && f.Name != "every" &&
				f.Name != "expire-snapshots" && f.Name != "clean-log" &&
				!strings.HasPrefix(f.Name, "compact") && f.Annotations[sectionKey][0] != sectionLanding &&
				(f.Annotations[sectionKey][0] != sectionInput || slices.Contains(ofRows, keyOf(f.Name)))
		})
	class("ConvertOptions", "convert", "The options of `convert`.", all)
	class("QueryKeys", "query", "The options of `query` that a job file also accepts.",
		func(f *pflag.Flag) bool { return f.Name != "every" && !f.Hidden })
	class("CompactOptions", "compact", "The options of `compact`.", all)
	class("DeleteOptions", "delete", "The options of `delete`.",
		func(f *pflag.Flag) bool { return f.Name != "where" && f.Name != "matching" })
	class("KeepOptions", "keep", "The options of `keep`, which runs one round.",
		func(f *pflag.Flag) bool { return f.Name != "every" })
	b.WriteString("    max_bytes: Size\n    max_time: str\n    older_than: str\n") // no keys of a job
	class("ReadOptions", "read", "The options of `read`.",
		func(f *pflag.Flag) bool { return f.Name != "select" && f.Name != "where" && f.Name != "limit" })
	class("VerifyOptions", "verify", "The options of `verify`.",
		func(f *pflag.Flag) bool {
			return slices.Contains([]string{"select", "where", "csv-out-delimiter"}, f.Name)
		})

	var whole []string
	c, _, _ := testRoot().Find([]string{"repartition"})
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "stringArray" && !slices.Contains(talking, f.Name) {
			whole = append(whole, keyOf(f.Name))
		}
	})
	fmt.Fprintf(&b, "\n\n# Options whose values are not split at commas.\nWHOLE = {%s}\n", quoted(whole))
	fmt.Fprintf(&b, "\n# Options whose values are paths.\nPATHS = {\n    %s,\n}\n",
		strings.ReplaceAll(quoted(append(pathKeys(), tlsKeys...)), ", ", ",\n    "))

	old, err := os.ReadFile(pythonPath)
	if err == nil && b.String() == string(old) {
		return
	}
	if !*rewrite {
		t.Fatalf("%s differs from the flags (%v): go test ./cmd/sluice -run TestPython -rewrite", pythonPath, err)
	}
	if err := os.WriteFile(pythonPath, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func quoted(names []string) string {
	slices.Sort(names)
	return `"` + strings.Join(names, `", "`) + `"`
}

// pathKeys returns the keys whose values are paths.
func pathKeys() (keys []string) {
	spec := model.JobSpec{AsTheyAre: []string{"x"}}
	for _, f := range reflect.VisibleFields(reflect.TypeOf(spec)) {
		if f.Type == reflect.TypeFor[string]() && f.IsExported() {
			reflect.ValueOf(&spec).Elem().FieldByIndex(f.Index).SetString("x")
		}
	}
	_, _ = spec.WithPaths(func(key, path string) (string, error) {
		if key != "out" {
			keys = append(keys, key)
		}
		return path, nil
	})
	for _, name := range localFlags {
		if slices.Contains(jobKeys(), keyOf(name)) {
			keys = append(keys, keyOf(name))
		}
	}
	return append(keys, "history")
}

// pythonType returns the type of the argument for a flag.
func pythonType(f *pflag.Flag) string {
	switch kind := f.Value.Type(); {
	case kind == "time":
		return "bool | Time"
	case strings.Contains(f.Usage, "`TIME`"), strings.Contains(f.Usage, "`AGE`"):
		return "Time"
	case f.NoOptDefVal != "" && kind != "bool":
		return "bool | str"
	case f.Name == "as-of":
		return "State"
	case kind == "bool", kind == "int":
		return kind
	case kind == "int64", kind == "seed":
		return "int"
	case kind == "stringArray" && slices.Contains(pathKeys(), keyOf(f.Name)):
		return "Path | Iterable[Path]"
	case strings.HasPrefix(kind, "string") && kind != "string":
		return "Names"
	case slices.Contains(pathKeys(), keyOf(f.Name)):
		return "Path | None"
	case kind == "string":
		if values := f.Annotations[valuesKey]; values != nil {
			return `Literal["` + strings.Join(values, `", "`) + `"]`
		}
		return "str"
	}
	return "Size"
}
