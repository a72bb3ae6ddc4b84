package delta

import (
	"errors"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model/layout"
)

const oldProtocol = `{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}`

func TestAManifestThatIsEnabledDuringAJobStopsIt(t *testing.T) {
	for _, mode := range []table.Mode{table.Append, table.Overwrite, table.Compact} {
		f := newFixture(t, oldProtocol, plainMetadata(""), addOf("a"))
		c := f.change(mode)
		f.commit(plainMetadata(`"delta.compatibility.symlinkFormatManifest.enabled":"true"`))
		if _, err := f.Commit(t.Context(), c, &tries{}); !errors.Is(err, table.ErrConflict) {
			t.Fatalf("%s: expected a conflict, got %v", mode, err)
		}
		_, err := f.Read(t.Context(), table.ReadOptions{Mode: mode})
		expectRefusal(t, err, "--will-regenerate-manifest")
		c.Base = f.read(table.ReadOptions{}).Base // as in a plan of a release that has no such check
		_, err = f.Commit(t.Context(), c, &tries{})
		expectRefusal(t, err, "--will-regenerate-manifest")
		f.expectFiles("", "a")
	}
}

func TestOnlyKeysExpire(t *testing.T) {
	f := newFixture(t, oldProtocol, plainMetadata(""))
	c := f.change(table.Append)
	c.Key, c.List = "k", layout.ListVersion{Number: 1, ID: uuid.NewString()}
	f.apply(c)
	expiring := map[bool]int{}
	for _, a := range f.actionsOf(1) {
		if a.Txn != nil {
			expiring[*a.Txn.Updated == testTime.UnixMilli()]++
		}
	}
	if expiring[true] != 1 || expiring[false] != 4 {
		t.Errorf("expected a key that expires and four actions of the list that do not, got %v", expiring)
	}
}
