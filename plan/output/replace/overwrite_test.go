package replace_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/plan/survey"
)

// gated returns a replacement that has passed the gate.
func gated(t *testing.T, s *survey.Survey, old []layout.OldFile) (layout.Replacement, model.Notes, error) {
	r, notes, err := replace.OfFiles(findings(t, s), old)
	if err == nil {
		_, err = loss.Check(t.Context(), plantest.FS(t), loss.Change{Survey: s, Given: &s.Job, Inputs: []*survey.Survey{s},
			Dir: s.Job.Out, Old: old, Replacement: &r})
	}
	return r, notes, err
}

// withFile returns a step that shows whether a job removes one more file of its output, and the notes about that.
func withFile(t *testing.T, options string) func(*testing.T, string) (any, error) {
	s, err := plantest.Survey(t, options)
	plantest.Must(t, err)
	return func(t *testing.T, name string) (any, error) {
		file := layout.OldFile{Path: name, Size: 9}
		r, notes, err := gated(t, s, append(list(t, s), file))
		fate := "stays"
		if slices.Contains(r.Files, file) {
			fate = "goes"
		}
		return strings.Join(append([]string{fate}, notes.Lines()...), "; "), err
	}
}

const ownName = "part-00000-01234567-0123-0123-0123-0123456789ab.c000.parquet"

func TestAnOverwriteRemovesOnlyADataset(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"000000_0", "goes"},
		{"batch/x.parquet", "goes"},
		{"metrics.json", "goes; ...another format: metrics.json"},
		{"README.md", "stays; ...that they are not data: README.md"},
		{"config.yaml", "stays; ...: config.yaml"},
		{".git/hooks/check.sh", "stays; ...: .git"},
		{"load.py", "user: output out contains source code or notebooks, such as load.py..."},
		{"day=1/Report.IPYNB", "user: ...source code..."},
		{"users/_sluice-read-x", "user: output out contains another dataset, users,..."},
		{"users/day=1/" + ownName, "user: ...another dataset, users,..."},
		{"day=3/" + ownName, "goes"},
		{"_temporary/" + ownName, "goes"},
	}.Check(t, withFile(t, "mode: overwrite"))
}

func TestAnOverwriteInPlaceRemovesNoRowsThatItHasNotRead(t *testing.T) {
	enter(t)
	plantest.Write(t, plantest.Files{"out/batch/day=3/" + ownName: rows + "5,5"}) // it is read, so it is no other dataset
	plantest.Cases{
		{"_SUCCESS", "goes"},
		{"README.md", "stays; ..."},
		{"day=1/x.parquet.tmp",
			"user: ...does not read day=1/x.parquet.tmp, which by its name is unfinished or a backup..."},
		{"day=1/x.parquet.bak", "user: ...is unfinished or a backup..."},
		{"day=1/topic+0+0000000000.keys.avro", "user: ...keys or headers of Kafka..."},
	}.Check(t, withFile(t, "mode: overwrite, input: [out], drop_directory_names: true"))
}

func TestAnOverwriteInPlaceNeedsTheVersionsThatItHasRead(t *testing.T) {
	enter(t)
	s, err := plantest.Survey(t, "mode: overwrite, input: [out]")
	plantest.Must(t, err)
	old := list(t, s)
	_, _, err = gated(t, s, old[1:])
	plantest.Want(t, nil, err, "conflict: "+old[0].Path+" in out was removed...")
	old[0].ModTime++
	_, _, err = gated(t, s, old)
	plantest.Want(t, nil, err, "conflict: "+old[0].Path+" in out was added or changed...")
}

func TestMarkersStayWhileTheyDescribeTheRows(t *testing.T) {
	plantest.Enter(t, plantest.Files{"in/a.csv": "id,day\n1,1\n", "zone/b.csv": "id\n2\n"})
	plantest.Run(t, "mode: append, key: k1, partition_by: [day]")
	plantest.Run(t, "input: [zone], out: out/day=2, new: true, settle: 0s, read_list: list")
	plantest.Cases{
		{"mode: overwrite, partition_by: [day]", "[]"},
		{"mode: overwrite, partition_by: [day], input: [out]", "[inner-description inner-list key key-partitions]"},
		{"mode: overwrite, partition_by: [day], input: [out], where: id = 1", "[inner-list key key-partitions]"},
		{"mode: overwrite, partition_by: [day], input: [out], type: [day=string]", "[key]"},
		{"mode: overwrite, partition_by: [id], input: [out]", "[key]"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		old := list(t, s)
		r, _, err := replace.OfFiles(findings(t, s), old)
		stay := map[string]bool{}
		for _, f := range publish.Changed(old, r.Files) {
			switch _, inner := publish.InnerMarker(f.Path); {
			case inner == publish.InnerList:
				stay["inner-list"] = true
			case inner == publish.InnerDescription:
				stay["inner-description"] = true
			case publish.IsKeyPartitions(f.Path):
				stay["key-partitions"] = true
			case len(publish.MarkersAmong([]string{f.Path}).Keys) > 0:
				stay["key"] = true
			}
		}
		return slices.Sorted(maps.Keys(stay)), err
	})
}
