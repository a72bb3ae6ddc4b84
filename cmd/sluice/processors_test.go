package main

import "testing"

func TestOnlyAJobWithAllCoresHasMoreProcessors(t *testing.T) {
	for _, c := range []struct{ threads, cpus, cores, want int }{
		{8, 8, 8, 10}, {32, 8, 8, 10}, {4, 8, 8, 4}, {1, 2, 2, 2}, {64, 4, 64, 4}, {32, 32, 1, 32},
	} {
		if got := numProcessors(c.threads, c.cpus, c.cores); got != c.want {
			t.Errorf("%+v: %d processors", c, got)
		}
	}
}
