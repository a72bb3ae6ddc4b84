package lint

import (
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// maxPageWords is the limit of a page for users, in words as wc counts them.
const maxPageWords = 3_000

func TestPagesAreShort(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range filesWithDocs(t, root) {
		if words := len(strings.Fields(text)); path.Dir(name) == "docs" && words > maxPageWords {
			t.Errorf("%s has %d words, want at most %d: divide it, or remove what other pages state", name, words,
				maxPageWords)
		}
	}
}
