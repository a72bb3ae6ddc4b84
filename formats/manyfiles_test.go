package formats_test

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// heapProbe is a file that records the live heap when it is read.
type heapProbe struct {
	*strings.Reader
	heap int64
}

func (p *heapProbe) ReadAt(b []byte, off int64) (int, error) {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	p.heap = int64(m.HeapAlloc)
	return p.Reader.ReadAt(b, off)
}

func TestTheSampleOfAFileIsReleased(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const files = 1024
	for format, text := range map[model.Format]string{
		model.FormatNDJSON: strings.Repeat(`{"id":1,"town":"Köln"}`+"\n", 20),
		model.FormatCSV:    "id,town\n" + strings.Repeat("1,Köln\n", 20),
	} {
		early, last := &heapProbe{Reader: strings.NewReader(text)}, &heapProbe{Reader: strings.NewReader(text)}
		all := slices.Repeat([]record.Source{{Name: "x", ReaderAt: early.Reader, Size: early.Size()}}, 100+files)
		all[99].ReaderAt, all[99+files].ReaderAt = early, last
		if _, err := formats.Infer(t.Context(), format, all, formats.Options{}, textinfer.Limits{}); err != nil {
			t.Fatal(err)
		}
		if each := (last.heap - early.heap) / files; each > 1<<10 {
			t.Errorf("%s: %d bytes stay of each file", format, each)
		}
	}
}
