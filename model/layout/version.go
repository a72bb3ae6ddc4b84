package layout

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// SetVersion states in a new plan which executors may run it: those that are at least as new as this program, and, if
// the plan names a time zone, have the same rules for it.
func (j *Job) SetVersion() {
	confs := []*model.JobConf{&j.Conf}
	if j.Change != nil {
		confs = append(confs, &j.Change.Conf)
	}
	for i := range j.Stages {
		s := &j.Stages[i]
		confs = append(confs, &s.Conf)
		for k := 0; s.Program != nil && k < len(s.Program.Tables); k++ {
			confs = append(confs, &s.Program.Tables[k].Conf)
		}
	}
	for _, c := range confs {
		c.Version = model.CurrentVersion
	}
	if slices.ContainsFunc(confs, func(c *model.JobConf) bool { return len(Zones(c)) > 0 }) {
		j.Conf.Features = []model.Feature{model.FeatureTimeZones}
	}
}
