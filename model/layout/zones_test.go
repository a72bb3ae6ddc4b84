package layout

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOnlyNamedZonesNeedTheSameRules(t *testing.T) {
	for zone, want := range map[string]bool{"America/Vancouver": true, "Japan": true, "UTC": false, "+02:00": false} {
		parts, where := []string{"day(ts, '" + zone + "')"}, "country = 'GB' and ts < '2026-12-01 "+zone+"'"
		for i, c := range []model.JobConf{
			{Partitioning: model.Partitioning{PartitionBy: parts}},
			{Writing: model.Writing{ToTable: &model.TableWriting{Derived: parts}}},
			{Reading: model.Reading{Where: where}},
			{Spec: model.JobSpec{ReplaceWhere: where}},
		} {
			inTable := []model.Stage{{Program: &model.Program{Tables: []model.WholeTable{{Conf: c}}}}}
			for _, j := range []Job{{Conf: c}, {Change: &Change{Conf: c}}, {Stages: []model.Stage{{Conf: c}}},
				{Stages: inTable}} {
				j.SetVersion()
				got := slices.Contains(j.Conf.Features, model.FeatureTimeZones)
				if got != want || j.Conf.Version != model.CurrentVersion {
					t.Errorf("%s in plan %d: got %t and version %d, want %t", zone, i, got, j.Conf.Version, want)
				}
			}
		}
	}
}
