package executor

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
)

func TestAnOlderPlanIsRefusedOnlyIfItsZoneHasChanged(t *testing.T) {
	for _, zone := range []string{"Asia/Tokyo", "America/Vancouver"} {
		conf := &model.JobConf{Partitioning: model.Partitioning{PartitionBy: []string{"day(ts, '" + zone + "')"}}}
		changed := zone != "Asia/Tokyo" && timezone.DiffersOnMachine(zone)
		if err := checkZones(conf); (err != nil) != changed {
			t.Errorf("%s: got %v, want a refusal: %t", zone, err, changed)
		}
		for _, later := range []model.JobConf{
			{Features: []model.Feature{model.FeatureTimeZones}}, {Version: model.CurrentVersion},
		} {
			later.Partitioning = conf.Partitioning
			if err := checkZones(&later); err != nil {
				t.Errorf("%s in a later plan: %v", zone, err)
			}
		}
	}
}
