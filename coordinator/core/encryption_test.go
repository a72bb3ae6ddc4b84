package core

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

func TestStagesAndRewritesHaveTheEncryptionOfTheirJob(t *testing.T) {
	j := &job{Planned: []model.Stage{{}}, Change: &PlannedChange{}, shapes: []scheduler.Shape{{}, {Rewrites: true}}}
	j.Conf.OutEncryption = []model.Encryption{{Dir: "s3://lake/t", Method: model.ByKMS, Key: "k", Inherited: true}}
	for n := range j.shapes {
		if conf := j.confOf(n); !slices.Equal(conf.TaskEncryption(), j.Conf.OutEncryption) {
			t.Errorf("stage %d has %v, want %v", n, conf.TaskEncryption(), j.Conf.OutEncryption)
		}
	}
}
