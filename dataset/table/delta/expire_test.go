package delta

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
)

func daysAgo(days int) string {
	return fmt.Sprintf(`"deletionTimestamp":%d`, testTime.AddDate(0, 0, -days).UnixMilli())
}

// expectExpiry creates files, expires what is older than some days, and compares the files that are gone.
func (f *fixture) expectExpiry(days int, files string, want ...string) {
	f.t.Helper()
	for name := range strings.FieldsSeq(files) {
		f.write(name, "abc")
	}
	before := testTime.Add(-time.Duration(days) * 24 * time.Hour)
	for i, dryRun := range []bool{true, false, false} {
		r, err := f.Expire(f.t.Context(), table.ExpireOptions{Before: before, DryRun: dryRun})
		f.must(err)
		if n := int64(len(want)); (i < 2 && (r.Files != n || r.Bytes != 3*n)) || (i == 2 && r.Files != 0) {
			f.t.Fatalf("run %d: expected %d files once, got %+v", i, n, r)
		}
	}
	for name := range strings.FieldsSeq(files) {
		if _, err := os.Stat(join(f.root, name)); (err != nil) != slices.Contains(want, name) {
			f.t.Errorf("expected that exactly %q are removed, got %v for %s", want, err, name)
		}
	}
}

func TestExpiryKeepsWhatAVersionNeeds(t *testing.T) {
	f := fixtureIn(t, t.TempDir()+"/table", newFixture(t).store, plainProtocol, plainMetadata(""))
	f.commit(removeOf("old", daysAgo(30)), removeOf("recent", daysAgo(6)), removeOf("deleted", daysAgo(30)),
		removeOf("restored", daysAgo(30)), removeOf("shared", daysAgo(30), vectorOf(1)), removeOf("%61", daysAgo(30)),
		removeOf("../outside", daysAgo(30)), removeOf("linked", daysAgo(30)), removeOf("twice", daysAgo(30)),
		removeOf("_delta_log/"+versionName(0, commitEnding), daysAgo(30)))
	f.commit(addOf("deleted", vectorOf(2)), addOf("restored"), addOf("a"), addOf("file:/link/linked"),
		removeOf("twice", daysAgo(1), vectorOf(3)))
	files := "old recent deleted restored shared a ../outside linked twice uncommitted " + vectorFile
	f.expectExpiry(40, files)
	f.expectExpiry(0, files, "old", "shared")

	f.commit(plainMetadata(`"delta.deletedFileRetentionDuration":"interval 0 days"`),
		removeOf("deleted", daysAgo(1), vectorOf(2)))
	f.expectExpiry(0, "recent deleted twice restored "+vectorFile, "recent", "deleted", "twice", vectorFile)
}

func TestExpiryFindsRemovesThatACheckpointLacks(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf("old"), addOf("live"))
	f.commit(removeOf("old", daysAgo(30)), removeOf("live", daysAgo(30)))
	f.commit(addOf("live"))
	f.writeParquet(versionName(2, checkpointEnding), plainProtocol, plainMetadata(""), addOf("live"))
	f.expectExpiry(0, "old live", "old")

	f.commit(protocolWith("", `"future"`))
	_, err := f.Expire(t.Context(), table.ExpireOptions{Before: testTime})
	expectRefusal(t, err, "future")
	_, err = newFixture(t).Expire(t.Context(), table.ExpireOptions{Before: testTime})
	expectRefusal(t, err, table.ErrNoTable.Error())
}

func TestExpiryNamesTheLastVersionThatEnds(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""), addOf("a"))
	f.commit(removeOf("a", daysAgo(30)), addOf("b"))
	f.commit(removeOf("b", daysAgo(20)), addOf("c"))
	f.commit(removeOf("c", daysAgo(1)))
	for _, name := range []string{"a", "b", "c"} {
		f.write(name, "abc")
	}
	for i, dryRun := range []bool{true, false, false} {
		r, err := f.Expire(t.Context(), table.ExpireOptions{Before: testTime, DryRun: dryRun})
		f.must(err)
		if strings.Contains(fmt.Sprint(r.Notes), "version 1 and the earlier") != (i < 2) {
			t.Errorf("run %d: expected version 1 in a note until its files are removed, got %q", i, r.Notes)
		}
	}
}
