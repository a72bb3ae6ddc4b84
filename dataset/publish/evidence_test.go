package publish

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// hashingSizes returns a publisher for which each file has one row, whose hash is the size of the file.
func hashingSizes(confirmed *[]string) *Publisher {
	return &Publisher{
		Hash: func(_ context.Context, files []parquet.Found, conf model.JobConf) (h model.ContentHash, _ error) {
			for _, f := range files {
				if strings.Contains(f.Path, "old") != (conf.Partitioning.Kind == model.PartitionFile) {
					return h, errors.New(f.Path + " is read with the configuration of other files")
				}
				h.Add(model.ContentHash{Rows: 1, RowSum: model.HashSum(f.Size)})
			}
			return h, nil
		},
		Confirm: func(_ context.Context, files []parquet.Found, _ commit.StepArgs) error {
			for _, f := range files {
				*confirmed = append(*confirmed, f.RelPath)
			}
			return nil
		},
	}
}

// rewriting returns the arguments for two rewritten files with the hash 30.
func rewriting(rows int64) commit.StepArgs {
	r := &commit.Rewrite{Files: 2, Hash: model.ContentHash{Rows: 2, RowSum: 30}}
	r.Conf.Partitioning.Kind = model.PartitionFile
	return commit.StepArgs{Conf: model.JobConf{Out: "/mart"}, ExpectedRows: rows, Rewrite: r}
}

var checkedFiles = []parquet.Found{{Path: "/mart/new", RelPath: "new", Size: 5},
	{Path: "/mart/a=1/old", RelPath: "old", Size: 10}, {Path: "/mart/a=2/old", RelPath: "old", Size: 20}}

func TestDeleteGetsEvidence(t *testing.T) {
	var confirmed []string
	p, a := hashingSizes(&confirmed), rewriting(2)
	a.Conf.ToTable = &model.TableWriting{}
	a.Rewrite.Conf.HashesLost, a.Rewrite.LostHash = true, model.ContentHash{Rows: 1, RowSum: 7}
	compare := func() (commit.StepResult, error) {
		return p.Compare(t.Context(), commit.StepResult{Files: 2, Rows: 2}, checkedFiles[1:], a)
	}
	res, err := compare()
	if err != nil || !res.ByContent || *res.Evidence != (model.Evidence{Before: 37, After: 30, Removed: 7}) {
		t.Fatalf("got %+v with %+v, %v", res, res.Evidence, err)
	}
	if !slices.Equal(confirmed, []string{"a=1/old", "a=2/old"}) {
		t.Errorf("the search has read %q", confirmed)
	}
	matches := errors.New("a row matches")
	p.Confirm = func(context.Context, []parquet.Found, commit.StepArgs) error { return matches }
	if _, err := compare(); !errors.Is(err, matches) {
		t.Errorf("got %v, want the error of the search", err)
	}
	a.Rewrite.Hash.RowSum++
	if _, err := compare(); model.AsFailure(err, model.ReasonIO).Reason != model.ReasonVerification {
		t.Errorf("got %v for another hash, want a failed verification", err)
	}
}

func TestDeleteOfWholeFilesHasEmptyEvidence(t *testing.T) {
	a := commit.StepArgs{Rewrite: &commit.Rewrite{Search: &model.JobConf{}}}
	res, err := new(Publisher).Compare(t.Context(), commit.StepResult{}, nil, a)
	if err != nil || res.Evidence == nil || *res.Evidence != (model.Evidence{}) {
		t.Errorf("got %+v, %v", res, err)
	}
}

func TestContentOfNewAndRewrittenFilesIsComparedSeparately(t *testing.T) {
	var confirmed []string
	for want, sums := range map[string][2]model.HashSum{
		"": {5, 30}, "differ from those of the input": {6, 30}, "the rewritten files have": {5, 29},
	} {
		a := rewriting(3)
		a.Verify, a.ExpectedHash = model.VerifyContent, model.ContentHash{Rows: 1, RowSum: sums[0]}
		a.Rewrite.Hash.RowSum = sums[1]
		res, err := hashingSizes(&confirmed).Compare(t.Context(), commit.StepResult{Files: 3, Rows: 3}, checkedFiles, a)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q", err, want)
		}
		if res.ByContent != (err == nil) || res.Evidence != nil || len(confirmed) > 0 {
			t.Errorf("got %+v after a search in %q", res, confirmed)
		}
	}
}
