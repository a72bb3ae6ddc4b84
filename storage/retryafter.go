package storage

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// maxRetryAfter is the longest pause that a server can ask for. After a longer one, the request fails at once.
const maxRetryAfter = 5 * time.Minute

// RetryAfter returns how long an answer asks its client to wait (RFC 9110, section 10.2.3).
func RetryAfter(h http.Header) (pause time.Duration, stated bool) {
	value := strings.TrimSpace(h.Get("Retry-After"))
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second, true
	}
	date, err := http.ParseTime(value)
	if err != nil {
		return 0, false
	}
	if now, err := http.ParseTime(h.Get("Date")); err == nil { // the clocks can differ
		return date.Sub(now), true
	}
	return time.Until(date), true
}
