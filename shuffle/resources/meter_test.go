package resources

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
)

func TestTheActivitiesAddUpToTheDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMeter(4)
		began := time.Now()
		<-time.After(8 * time.Second)
		m.Part(Reading, began) // one thread of four
		before := m.Enter(Waiting)
		<-time.After(3 * time.Second)
		m.Enter(before)
		<-time.After(time.Second)
		m.Enter(Writing)
		<-time.After(5 * time.Second)
		if got, want := m.Work(), (model.WorkTime{Reading: 2, Shuffling: 7, Waiting: 3, Writing: 5}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		for range 10 { // more goroutines than threads
			m.Part(Reading, began)
		}
		if got := m.Work(); got.Total() != 17 || got.Shuffling != 0 {
			t.Errorf("got %+v, want 17 seconds in all, and none for shuffling", got)
		}
	})
}
