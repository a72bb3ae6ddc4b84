package coordinator

import (
	"testing"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
)

func TestALongPlanCausesFewCollections(t *testing.T) {
	var m measurer
	now, collections := time.Unix(0, 0), 0
	measure := func(d time.Duration, others ...core.PlanUse) {
		for end := now.Add(d); now.Before(end); now = now.Add(measureEvery) {
			plans := append([]core.PlanUse{{Job: "growing", Bytes: now.UnixMilli()}}, others...)
			if m.collects(plans, true, now) {
				collections++
			}
			m.last.Plans = plans
		}
	}
	measure(55*time.Second, core.PlanUse{Job: "other"})
	if collections != 6 {
		t.Fatalf("%d collections in 55 s, want 6", collections)
	}
	measure(time.Second)
	if collections != 7 {
		t.Errorf("%d collections after the end of the other plan, want 7", collections)
	}
}
