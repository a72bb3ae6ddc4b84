package delta

import (
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
)

func TestPathsHaveTheSpellingOfOtherWriters(t *testing.T) {
	if got, want := spell("k=a~b c%3A/\u00fc+1"), "k=a~b%20c%253A/%C3%BC+1"; got != want {
		t.Errorf("expected %s, got %s", want, got)
	}
}

func TestAnEscapedTildeIsAmbiguousAndIsRepeated(t *testing.T) {
	paths := []string{"k=a%7Eb/1", "k=a~b/2", "k=a%257Eb/3"}
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf(paths[0]), addOf(paths[1]), addOf(paths[2]))
	files := f.read(table.ReadOptions{}).Files
	f.apply(f.change(table.Compact))
	for i, path := range paths {
		if files[i].AmbiguousPath != (i == 0) {
			t.Errorf("%s: expected that only the first path is ambiguous", path)
		}
		if got := f.actionsOf(1)[1+i].Remove.Path; got != path {
			t.Errorf("expected a remove of %s, got %s", path, got)
		}
	}
}
