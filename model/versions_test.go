package model

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// TestEachOptionHasAVersion requires a decision on what an older coordinator does with a new option.
func TestEachOptionHasAVersion(t *testing.T) {
	rows := map[string]int{}
	last := VersionFirst
	for i, a := range additions {
		if a.version != last && a.version != last+1 {
			t.Errorf("row %d has the version %d, want %d or the next one", i, a.version, last)
		}
		last = a.version
		for _, key := range strings.Fields(a.options + " " + a.exclusive + " " + a.ignorable) {
			rows[key]++
		}
	}
	for _, f := range reflect.VisibleFields(reflect.TypeFor[JobSpec]()) {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.IsExported() && !f.Anonymous && rows[key] != 1 {
			t.Errorf("JobSpec.%s (%s) is in %d rows of model/versions.go, want 1: add a new option to an unreleased version",
				f.Name, key, rows[key])
		}
		delete(rows, key)
	}
	if len(rows) > 0 {
		t.Errorf("model/versions.go has options that JobSpec lacks: %v", rows)
	}
}

func TestVersionOfAJob(t *testing.T) {
	for _, c := range []struct {
		spec           JobSpec
		all, exclusive int
		afterSecond    []string
	}{
		{JobSpec{Key: "k", Mode: ModeAppend, Exclude: []string{}, Wait: "true", PlainFiles: true}, 2, 2, nil},
		{JobSpec{Exclude: []string{"*.txt"}}, 3, 2, nil},
		{JobSpec{Stages: []StageSpec{{}}}, 3, 3, nil},
		{JobSpec{TextOptions: TextOptions{JSONRows: "rows"}, Widen: true}, 5, 2, []string{"--widen", "--json-rows"}},
		{JobSpec{ShuffleRows: "42"}, 6, 6, []string{"--shuffle-rows"}},
		{JobSpec{New: true}, 7, 7, []string{"--new"}},
		{JobSpec{Mode: ModeCompact, CompactAfter: "1h"}, 8, 8, []string{"--compact-after"}},
	} {
		c.spec.Normalize()
		all, exclusive := c.spec.Version(false), c.spec.Version(true)
		if after := c.spec.OptionsAfter(VersionPrograms); all != c.all || exclusive != c.exclusive ||
			!slices.Equal(after, c.afterSecond) {
			t.Errorf("%+v: versions %d and %d, and the second release lacks %q; want %d, %d and %q", c.spec, all, exclusive,
				after, c.all, c.exclusive, c.afterSecond)
		}
	}
}
