package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A store throttles a job if it refuses more than one in throttledShare of at least throttledRequests requests. Single
// refusals are ordinary, and cost little time.
const (
	throttledShare    = 10
	throttledRequests = 20
)

// maxNamedStores limits the names in StoreUse.ThrottledBy, which is part of the report of each task.
const maxNamedStores = 3

// JoinStores returns the union of two values of StoreUse.ThrottledBy. The result does not depend on their order.
func JoinStores(a, b string) string {
	if a == "" || b == "" || a == b {
		return cmp.Or(a, b)
	}
	names := strings.Split(a+", "+b, ", ")
	slices.Sort(names)
	names = slices.Compact(names)
	return strings.Join(names[:min(len(names), maxNamedStores)], ", ")
}

// Throttling names the stores that throttle the requests. It returns "" if they have refused only few of them.
func (u StoreUse) Throttling() string {
	if u.Requests() < throttledRequests || u.Throttled*throttledShare <= u.Requests() {
		return ""
	}
	verb := "throttles"
	if strings.Contains(u.ThrottledBy, ", ") {
		verb = "throttle"
	}
	return fmt.Sprintf("%s %s: %d of %d requests got 503 or 429", u.ThrottledBy, verb, u.Throttled, u.Requests())
}

// ThrottlingNotes returns the note for a job with these requests if a store has throttled it, and otherwise none.
func (u StoreUse) ThrottlingNotes() Notes {
	text := u.Throttling()
	if text == "" {
		return nil
	}
	return Notes{CodeThrottled.Notef("%s, and the job paused after them. More threads or executors do not help: "+
		"run fewer jobs on the store at a time, or have its request limit raised", text)}
}
