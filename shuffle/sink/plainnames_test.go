package sink

import (
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestPlainNamesNeedNoEscape(t *testing.T) {
	n := newNaming(model.JobConf{UUID: "u", Writing: model.Writing{ToTable: &model.TableWriting{PlainNames: true}},
		Spec: model.JobSpec{FileName: "\u00fc_ a:b-{task}-{uuid}-{file}"}}, model.AttemptID{})
	for partition, want := range map[string]string{
		"day=2026-03-01/_k=__HIVE_DEFAULT_PARTITION__": "day=2026-03-01/_k=__HIVE_DEFAULT_PARTITION__",
		"tenant=acme~eu/2":              "tenant-acme-eu-HASH/2",
		"_at=12%3A30":                   "at-12-30-HASH",
		"\u6771=\u4eac":                 "HASH",
		"k=" + strings.Repeat("x", 200): "k-x{62}-HASH",
	} {
		pattern := "^" + strings.Replace(want, "HASH", "[0-9a-f]{8}", 1) + `/a-b-00000-u-[0-9a-f]{16}-000\.parquet$`
		if got := n.final(model.PartitionKey{Path: partition}, 0); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s: expected %s, got %s", partition, pattern, got)
		}
	}
}
