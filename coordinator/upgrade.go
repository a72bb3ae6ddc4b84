package coordinator

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// olderEvery is the interval at which the versions of the other coordinators are compared.
const olderEvery = 250 * time.Millisecond

func (c *Config) older(version int) []string {
	if c.Older == nil {
		return nil
	}
	return c.Older(version)
}

// watchOlder tells the core which coordinators are older, until the event loop has ended.
func (co *Coordinator) watchOlder() {
	tick := time.NewTicker(olderEvery)
	defer tick.Stop()
	told := co.c.Core.Older.Addrs
	for {
		select {
		case <-co.stopped:
			return
		case <-tick.C:
		}
		if older := co.c.Older(core.Version); !slices.Equal(older, told) {
			co.enqueue(core.OlderCoordinators{Addrs: older})
			told = older
		}
	}
}

// allRead returns core.PublishDone.AllRead.
func (co *Coordinator) allRead() bool { return len(co.c.older(model.VersionContinues)) == 0 }

// membersKnow returns an error if another coordinator lacks an option of a job. Such a job cannot wait for the upgrade,
// because that coordinator would stop at the entry of its submission.
func (co *Coordinator) membersKnow(spec *model.JobSpec) error {
	version := spec.Version(false)
	lacked := spec.OptionsAfter(version - 1)
	if spec.PlanChoosesLayout() && version < model.VersionPageOrder {
		version, lacked = model.VersionPageOrder, []string{"jobs without options for their layout"}
	}
	older := co.c.older(version)
	if len(older) == 0 {
		return nil
	}
	return model.Failf(model.ReasonUser, "the cluster cannot run this job yet: the coordinators %s have an older "+
		"version of sluice, which does not know %s; replace them first",
		strings.Join(older, ", "), strings.Join(lacked, ", "))
}
