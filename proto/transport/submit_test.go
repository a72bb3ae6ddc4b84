package transport

import (
	"context"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-engine/sluice/model"
	jobsv1 "github.com/sluice-engine/sluice/proto/gen/sluice/jobs/v1"
)

// withoutSubmitExact answers as a coordinator that lacks the call.
type withoutSubmitExact struct{ jobsv1.JobServiceClient }

func (withoutSubmitExact) SubmitExact(context.Context, *jobsv1.SubmitExactRequest,
	...grpc.CallOption) (*jobsv1.SubmitExactResponse, error) {
	return nil, status.Error(codes.Unimplemented, "unknown method SubmitExact")
}

func TestOnlyAnOlderCoordinatorRefusesAClient(t *testing.T) {
	c := jobsClient(t, &fakeJobs{})
	for _, version := range []int{0, model.CurrentVersion, model.CurrentVersion + 1} {
		isNewer := version > model.CurrentVersion
		id, err := c.Submit(t.Context(), model.JobSpec{ClientVersion: version}, "")
		if IsOlderCoordinator(err) != isNewer || (id == "") != isNewer {
			t.Errorf("SubmitExact with version %d: got %q, %v", version, id, err)
		}
	}
	c.client = withoutSubmitExact{}
	if _, err := c.Submit(t.Context(), model.JobSpec{}, ""); !IsOlderCoordinator(err) {
		t.Errorf("got %v, want the refusal of an older coordinator", err)
	}
}

func TestDefaultsAreNotSubmitted(t *testing.T) {
	var got model.JobSpec
	f := &fakeJobs{submit: func(s model.JobSpec) (model.JobID, error) { got = s; return "job-1", nil }}
	spec := model.JobSpec{Every: "5m", OpenCost: model.DefaultOpenCost}
	spec.Normalize()
	if _, err := jobsClient(t, f).Submit(t.Context(), spec, ""); err != nil || len(got.Defaulted) > 0 {
		t.Fatalf("the coordinator received the defaulted keys %q: %v", got.Defaulted, err)
	}
	got.Normalize()
	if !got.PlansSharing() || got.PlansSplits() {
		t.Errorf("the defaulted keys are %q, want all except open_cost", got.Defaulted)
	}
}
