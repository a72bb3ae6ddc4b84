package transport

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-engine/sluice/model"
	jobsv1 "github.com/sluice-engine/sluice/proto/gen/sluice/jobs/v1"
	modelv1 "github.com/sluice-engine/sluice/proto/gen/sluice/model/v1"
)

// releasedJobs answers as a coordinator without SubmitExact does.
type releasedJobs struct {
	jobsv1.JobServiceClient
	submitted int
}

func (r *releasedJobs) Submit(context.Context, *jobsv1.SubmitRequest,
	...grpc.CallOption) (*jobsv1.SubmitResponse, error) {
	r.submitted++
	return &jobsv1.SubmitResponse{Job: "job-1"}, nil
}

func (*releasedJobs) SubmitExact(context.Context, *jobsv1.SubmitExactRequest,
	...grpc.CallOption) (*jobsv1.SubmitExactResponse, error) {
	return nil, status.Error(codes.Unimplemented, "unknown method SubmitExact")
}

func TestAReleasedCoordinatorGetsNoOptionThatItIgnores(t *testing.T) {
	old := &releasedJobs{}
	c := &JobsClient{client: old}
	for flag, spec := range map[string]model.JobSpec{
		"--every": {Every: "5m"}, "--compact": {Compact: true}, "--file-name-column": {FileNameColumn: "source"},
	} {
		if _, err := c.Submit(t.Context(), spec, ""); err == nil || !strings.Contains(err.Error(), "does not know "+flag) {
			t.Errorf("%s: got %v, want an error that names the unknown flag", flag, err)
		}
	}
	if _, err := c.Submit(t.Context(), model.JobSpec{N: 3}, ""); err != nil || old.submitted != 1 {
		t.Errorf("%d jobs were submitted, want only the one with released options: %v", old.submitted, err)
	}
}

func TestAnOptionOfALaterVersionIsRefused(t *testing.T) {
	s := &jobsServer{backend: &fakeJobs{}}
	request := &jobsv1.SubmitExactRequest{Spec: &modelv1.JobSpec{Every: "5m"}}
	if r, err := s.SubmitExact(t.Context(), request); err != nil || r.GetJob() != "job-1" {
		t.Fatalf("got %v, %v; want job-1", r, err)
	}
	request.GetSpec().ProtoReflect().SetUnknown(
		protowire.AppendVarint(protowire.AppendTag(nil, 9999, protowire.VarintType), 1))
	if _, err := s.SubmitExact(t.Context(), request); status.Code(err) != codes.InvalidArgument {
		t.Errorf("an unknown option: %v", err)
	}
}

// A coordinator that does not know the field Defaulted would refuse every job with a newer option.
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

func TestANestedOptionOfALaterVersionIsRefused(t *testing.T) {
	text, stage := &modelv1.TextOptions{}, &modelv1.StageSpec{}
	for nested, spec := range map[proto.Message]*modelv1.JobSpec{
		text: {Text: text}, stage: {Stages: []*modelv1.StageSpec{stage, {}}},
	} {
		nested.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 9999, protowire.VarintType), 1))
		_, err := (&jobsServer{backend: &fakeJobs{}}).SubmitExact(t.Context(), &jobsv1.SubmitExactRequest{Spec: spec})
		if status.Code(err) != codes.InvalidArgument {
			t.Errorf("an unknown option in %T: %v", nested, err)
		}
	}
}

func TestANestedOptionShowsAtTheTop(t *testing.T) {
	spec := model.JobSpec{TextOptions: model.TextOptions{CSVOutDelimiter: ";"}}
	message := exactSpec(&spec).ProtoReflect()
	if number, _, _ := protowire.ConsumeField(message.GetUnknown()); number != 1850 {
		t.Errorf("got the field %d, want 1850, for which 0.6.0 refuses the job", number)
	}
	if _, err := jobsClient(t, &fakeJobs{}).Submit(t.Context(), spec, ""); err != nil {
		t.Error(err)
	}
	nested := 0
	for i := range message.Descriptor().Fields().Len() {
		if m := message.Descriptor().Fields().Get(i).Message(); m != nil {
			nested += m.Fields().Len()
		}
	}
	if nested != 30 {
		t.Errorf("there are %d nested options, and 0.7.0 ignores all but 30: let exactSpec show new ones at the top", nested)
	}
}
