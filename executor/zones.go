package executor

import (
	"github.com/sluice-engine/sluice/internal/timezone"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// checkZones refuses a plan of release 0.6.0 with a time zone whose rules have changed. The other processes of such a
// job take the rules from their machines, so the day of a row would depend on who reads it.
func checkZones(conf *model.JobConf) error {
	if conf.Means(model.FeatureTimeZones) { // the coordinator has compared the rules
		return nil
	}
	for _, zone := range layout.Zones(conf) {
		if timezone.DiffersOnMachine(zone) {
			return model.Failf(model.ReasonUser, "a coordinator with an older version of sluice has planned this job "+
				"with other rules for the time zone %s than this executor has (%s): upgrade the coordinators, and "+
				"submit the job again", zone, timezone.Release)
		}
	}
	return nil
}
