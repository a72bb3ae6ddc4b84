package model

import "testing"

func TestThrottlingBeginsAboveATenthOfTwentyRequests(t *testing.T) {
	for _, c := range []struct {
		requests, throttled int64
		want                string
	}{
		{19, 19, ""},
		{20, 2, ""},
		{20, 3, "s3://lake throttles: 3 of 20 requests got 503 or 429"},
	} {
		u := StoreUse{Reads: c.requests, Throttled: c.throttled, ThrottledBy: "s3://lake"}
		if got := u.Throttling(); got != c.want || u.ThrottlingNotes().Has(CodeThrottled) != (c.want != "") {
			t.Errorf("%d of %d: got %q and %v, want %q", c.throttled, c.requests, got, u.ThrottlingNotes(), c.want)
		}
	}
}

func TestASumNamesEachStoreOnce(t *testing.T) {
	var sum StoreUse
	for _, name := range []string{"s3://d", "s3://b", "", "s3://b", "gs://a", "s3://c"} {
		sum.Add(StoreUse{ThrottledBy: name})
	}
	if want := "gs://a, s3://b, s3://c"; sum.ThrottledBy != want {
		t.Errorf("got %q, want %q", sum.ThrottledBy, want)
	}
}
