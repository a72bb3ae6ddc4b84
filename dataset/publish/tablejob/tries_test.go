package tablejob

import (
	"bytes"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// planned returns the record of a job that has stored the try "first".
func planned(t *testing.T) (record, *tries) {
	t.Helper()
	r := record{store: &table.Store{FS: vfs.OS}, dir: controlDir(t.TempDir()), name: recordPrefix + "job_1"}
	if err := r.write(t.Context(), planSuffix, Plan{}); err != nil {
		t.Fatal(err)
	}
	own := &tries{record: r}
	if err := own.Add(t.Context(), []byte("first")); err != nil {
		t.Fatal(err)
	}
	return r, own
}

func wantReason(t *testing.T, err error, want model.Reason) {
	t.Helper()
	if err == nil || model.AsFailure(err, "").Reason != want {
		t.Errorf("got %v, want a failure of the reason %s", err, want)
	}
}

func TestNoTryFollowsTheFence(t *testing.T) {
	r, own := planned(t)
	for range 2 {
		other := &tries{record: r}
		if err := other.fence(t.Context()); err != nil {
			t.Fatal(err)
		}
		wantReason(t, own.Add(t.Context(), []byte("second")), model.ReasonUnknownOutcome)
		if all, err := other.All(t.Context()); err != nil || string(bytes.Join(all, nil)) != "first" {
			t.Errorf("the tries are %q, %v; want the first one", all, err)
		}
	}
}

func TestNoTryFollowsTheRemovalOfTheRecord(t *testing.T) {
	r, own := planned(t)
	if err := r.remove(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantReason(t, own.Add(t.Context(), []byte("second")), model.ReasonUnknownOutcome)
	if left, err := r.store.List(t.Context(), r.dir, ""); err != nil || len(left) > 0 {
		t.Errorf("got %v, %v; want no file", left, err)
	}
}

func TestAProcessSeesTheTriesOfAnotherOne(t *testing.T) {
	r, _ := planned(t)
	other := &tries{record: r}
	wantReason(t, other.Add(t.Context(), []byte("unaware")), model.ReasonIO)
	if all, err := other.All(t.Context()); err != nil || string(bytes.Join(all, nil)) != "first" {
		t.Errorf("the tries are %q, %v; want the first one", all, err)
	}
}

func TestOnlyFilesOfTheJobAreWithdrawn(t *testing.T) {
	r, _ := planned(t)
	plan := &Plan{Job: "job", DataDir: r.table(), Change: table.Change{ID: "1234"}}
	for _, name := range []string{"other.parquet", "../1234.parquet", "1234/other.parquet"} {
		wantReason(t, r.withdraw(t.Context(), plan, []model.StagedFile{{Final: name}}), model.ReasonCorruption)
	}
}
