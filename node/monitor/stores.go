package monitor

// Throttled registers the counter of the requests that object stores refuse, and returns a function that adds to it.
// It counts each answer at once, because a throttled attempt or plan can take long to end.
func (m Metrics) Throttled() func(n int64) {
	c := m.counter("store_throttled_requests_total", "Requests that an object store answered with 503 or 429.")
	c.WithLabelValues()
	return func(n int64) { add(c, n) }
}
