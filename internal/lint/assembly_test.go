package lint

import (
	"go/build"
	"path/filepath"
	"testing"
)

func TestOneTagSwitchesOffAllAssembly(t *testing.T) {
	dirs := map[string]bool{}
	for _, s := range sources(t) {
		dirs[s.dir] = true
	}
	found := 0
	for dir := range dirs {
		files, err := filepath.Glob(filepath.Join("../..", dir, "*.s"))
		if err != nil {
			t.Fatal(err)
		}
		found += len(files)
		for _, file := range files {
			for _, processor := range []string{"amd64", "arm64"} {
				c := build.Context{GOOS: "linux", GOARCH: processor, BuildTags: []string{"sluice_noasm"}}
				isBuilt, err := c.MatchFile(filepath.Split(file))
				if err != nil {
					t.Fatal(err)
				}
				if isBuilt {
					t.Errorf("%s ignores the tag: begin it with //go:build !sluice_noasm", file)
				}
			}
		}
	}
	if found == 0 {
		t.Error("no assembly was found")
	}
}
