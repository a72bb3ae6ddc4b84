package textinfer

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
)

func TestOnlySamplesWithoutRoomAreReadAgain(t *testing.T) {
	const files = 5000
	for room, rereads := range map[int][2]int64{0: {files, files}, 1: {1, files - 1}, 1 << 20: {0, 0}} {
		var reads atomic.Int64
		s := Samples[string]{Room: room, Read: func(_ context.Context, src record.Source) (*string, error) {
			reads.Add(1)
			return &src.Name, nil
		}}
		for i := range files {
			s.Files = append(s.Files, record.Source{Name: fmt.Sprint(i)})
		}
		for _, suffix := range []string{"", " revised", " revised"} {
			reads.Store(0)
			next := 0
			err := s.Each(t.Context(), func(_ string, sample *string) error {
				if *sample != fmt.Sprint(next, suffix) || reads.Load() > int64(next+files/2) {
					return fmt.Errorf("sample %d is %q, after %d reads", next, *sample, reads.Load())
				}
				*sample = "used"
				next++
				return nil
			})
			if err != nil || next != files {
				t.Fatalf("room %d: %d samples, %v", room, next, err)
			}
			s.Revise = func(_ context.Context, _ record.Source, v *string) (*string, error) { return new(*v + " revised"), nil }
		}
		if n := reads.Load(); n < rereads[0] || n > rereads[1] {
			t.Errorf("room %d: the last pass has read %d files, want %v", room, n, rereads)
		}
	}
}
