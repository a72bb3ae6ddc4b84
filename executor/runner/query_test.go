package runner

import "testing"

func TestAdviceForMemoryFitsTheQuery(t *testing.T) {
	for _, c := range []struct {
		sql     string
		divided bool
		want    string
	}{
		{"SELECT k, list(v) FROM t GROUP BY k", true, "raise --memory-limit, or divide the rows among more tasks with -n"},
		{"SELECT Median(v) FROM t", false,
			"raise --memory-limit; median keeps all values of a group in memory, and approx_quantile does not"},
		{"SELECT mode(v) FROM t", false,
			"raise --memory-limit; mode keeps all values of a group in memory, and approx_top_k does not"},
	} {
		if got := memoryAdvice(c.sql, c.divided); got != c.want {
			t.Errorf("%s: got %s, want %s", c.sql, got, c.want)
		}
	}
}
