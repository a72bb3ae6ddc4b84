package main

import (
	"strings"
	"testing"
)

func TestAShellGetsTheValuesOfAFlag(t *testing.T) {
	for line, want := range map[string]string{
		"__complete repartition --progress p":      "plain",
		"__completeNoDesc repartition --mode over": "overwrite_partitions",
		"__complete convert --compression z":       "zstd",
		"__complete get jobs --output j":           "json",
	} {
		if out := must(t, strings.Fields(line)...); !strings.Contains("\n"+out, "\n"+want+"\n") {
			t.Errorf("%s: got %q, want a line with %s", line, out, want)
		}
	}
}
