package loss

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/compiled"
)

func TestPlainDirectories(t *testing.T) {
	for _, c := range []struct{ input, dirs, want string }{
		{"", "a=1 a=2", "none"},
		{"", "data", "harmless"},
		{"", "a=1/x a=2/x", "harmless"},
		{"", "batch1 batch2 batch10", "harmless"},
		{"", "export_01 export_02", "harmless"},
		{"", "DE FR", "significant"},
		{"", "2024-05-01 2024-05-02", "significant"},
		{"", "1 2", "significant"},
		{"", "Q1 Q2", "significant"},
		{"", "shop17 shop42", "significant"},
		{"", "batch_20240501 batch_20240502", "significant"},
		{"", "2024/05 2024/06", "significant"},
		{"", "a=1/DE/b=1 a=1/FR/b=1", "significant"},
		{"/{country}", "DE FR", "none"},
		{"/{country}", "DE/Bonn DE/Ulm", "significant"},
		{"/**/{name}.parquet", "DE FR", "significant"},
	} {
		const out = "s3://lake/mart"
		files := lists.Of(strings.Fields(c.dirs), func(dir string) string { return out + "/" + dir + "/f.parquet" })
		var job compiled.Job
		job.Input, job.Out = []string{out + c.input}, out
		p := findPlainDirectories(&job, files)
		got := "significant"
		switch {
		case len(p.Lost) == 0:
			got = "none"
		case !p.Significant:
			got = "harmless"
		}
		if got != c.want {
			t.Errorf("%q with the input %q: %s, want %s", c.dirs, c.input, got, c.want)
		}
	}
}
