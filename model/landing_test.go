package model_test

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOptionsOfLandingZonesAreChecked(t *testing.T) {
	for want, s := range map[string]model.JobSpec{
		"mode: overwrite would replace":            {New: true, Mode: model.ModeOverwrite},
		"mode: overwrite_partitions would replace": {Again: true, Where: "k = 1", Mode: model.ModeOverwritePartitions},
		"mode: --new adds rows":                    {New: true, Mode: model.ModeIgnore},
		"new: standard input":                      {New: true, Input: []string{"-"}},
		"no_fsync: not with --new":                 {FromNow: true, NoFsync: true},
		"settle: it is for jobs":                   {Settle: "1s"},
		`settle: "30"`:                             {New: true, Settle: "30"},
		`changed: "skip"`:                          {New: true, Changed: "skip"},
		`duplicates: "aside"`:                      {New: true, Duplicates: "aside"},
		"duplicates: it is for jobs":               {Duplicates: model.DuplicatesRead},
		"read_list: hdfs://a/b":                    {New: true, ReadList: "hdfs://a/b"},
		"again: select the partitions":             {Again: true},
		"again: it reads the files":                {Again: true, FromNow: true},
		"as_they_are: it names files":              {New: true, AsTheyAre: []string{"landing/a"}},
		"allow_loss: it is for jobs":               {New: true, AllowLoss: true},
		"on_bad_file: not with --again":            {Again: true, Where: "k = 1", OnBadFile: model.BadFileSkip},
		"every: each run would mark":               {FromNow: true, Every: "5m"},
	} {
		s.Input, s.Out = append(s.Input, "landing"), "mart"
		s.PartitionBy = []string{"k"}
		s.Normalize()
		if err := s.Validate(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("the error is %v, want %s", err, want)
		}
	}
}
