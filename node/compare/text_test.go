package compare

import (
	"os"
	"path/filepath"
	"testing"
)

// TestTextIsReadAsByAJob compares text files with what a job makes of them. The columns of one side show whether the
// other has a header, and whether its rows are in a list.
func TestTextIsReadAsByAJob(t *testing.T) {
	for _, c := range []struct {
		name, in, ending, out string
		equal                 bool
	}{
		{"data in the first line", "1,x\n2,y\n", ".csv", "_c0,_c1\n1,x\n2,y\n", true},
		{"only texts", "a,x\nb,y\n", ".csv", "_c0,_c1\na,x\nb,y\n", true},
		{"names that are numbers", "size,36,38\nred,5,7\n", ".csv", "size,36,38\nred,5,7\n", true},
		{"a lost first line", "1,x\n2,y\n", ".csv", "_c0,_c1\n2,y\n", false},
		{"a page of results", `{"count": 2, "next": null, "results": [{"id": 1}, {"id": 2}]}`, ".json", "id\n1\n2\n", true},
	} {
		a, b := filepath.Join(t.TempDir(), "a"+c.ending), filepath.Join(t.TempDir(), "b.csv")
		for path, text := range map[string]string{a: c.in, b: c.out} {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if r, err := both(t, b, a); err != nil || r.Equal != c.equal {
			t.Errorf("%s: %+v, %v; want Equal to be %v", c.name, r, err, c.equal)
		}
	}
}
