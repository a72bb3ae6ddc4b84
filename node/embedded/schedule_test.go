package embedded

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
)

func TestAScheduleOutlivesErrorsOfItsProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 47*time.Minute)
		defer cancel()
		start := time.Now()
		var began []time.Duration
		run := func(context.Context, model.JobSpec) (model.JobStatus, error) {
			began = append(began, time.Since(start))
			if len(began) == 2 || len(began) == 3 {
				return model.JobStatus{}, errors.New("the scratch disk is full")
			}
			r := &model.Receipt{Job: "j", State: model.JobSucceeded, Submitted: time.Now(), Ended: time.Now(), RowsOut: 5}
			return model.JobStatus{Receipt: r}, nil
		}
		st, err := RunSchedule(ctx, model.JobSpec{Every: "5m"}, run, nil)
		if got := fmt.Sprint(began); got != "[0s 5m0s 15m0s 35m0s 40m0s 45m0s]" || time.Since(start) != 47*time.Minute {
			t.Errorf("runs began at %s, and the schedule ended at %v", got, time.Since(start))
		}
		if s := st.Schedule; err != nil || st.State != model.JobCancelled || s.Rows != 20 ||
			s.Runs[1].Failure != "the scratch disk is full" {
			t.Errorf("got %+v, %+v, %v; want a cancelled schedule with 20 rows whose second run failed", st, s, err)
		}
	})
}

func TestAScheduleEndsIfItsFirstRunCannotBegin(t *testing.T) {
	wrong := errors.New("--threads is wrong")
	run := func(context.Context, model.JobSpec) (model.JobStatus, error) { return model.JobStatus{}, wrong }
	if _, err := RunSchedule(t.Context(), model.JobSpec{Every: "5m"}, run, nil); !errors.Is(err, wrong) {
		t.Errorf("got %v, want %v", err, wrong)
	}
}
