package ui

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// writeLine writes a value as one line of JSON. It ignores errors, because a job does not fail for lack of a progress
// display.
func writeLine(w io.Writer, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		return
	}
	_, _ = w.Write(append(b, '\n'))
}

// barsAfter is the time before bars are shown, so that they do not flash for short jobs. barRefresh is the time between
// two drawings.
const (
	barsAfter  = 300 * time.Millisecond
	barRefresh = 125 * time.Millisecond
	barWidth   = 24
	barSteps   = 1000
)

// bars draws a bar for each stage, below a line with the state of the job. Close removes them, because the receipt has
// the same figures.
type bars struct {
	console *Console
	clock   *clock
	box     *mpb.Progress
	head    atomic.Pointer[string]
	lanes   []*laneBar
	all     []*mpb.Bar
}

type laneBar struct {
	bar  *mpb.Bar
	text atomic.Pointer[string]
}

func (b *bars) Update(s Snapshot) {
	b.clock.see(s)
	if b.clock.elapsed() < barsAfter || s.Ended {
		return
	}
	b.start()
	head := s.State
	if s.What != "" {
		head = s.What + "  " + s.State
	}
	if s.Detail != "" {
		head += " (" + s.Detail + ")"
	}
	head += "  " + units.Seconds(b.clock.elapsed())
	b.head.Store(&head)
	for i, l := range s.Lanes {
		if i == len(b.lanes) {
			b.lanes = append(b.lanes, b.addLane(l))
		}
		b.lanes[i].show(b.clock, l)
	}
}

// start draws the line with the state.
func (b *bars) start() {
	if b.box != nil {
		return
	}
	b.box = mpb.New(mpb.WithOutput(b.console.out), mpb.WithRefreshRate(barRefresh), mpb.WithWidth(barWidth),
		mpb.WithAutoRefresh())
	b.console.divert(b.box)
	head := b.box.New(0, mpb.NopStyle(),
		mpb.PrependDecorators(decor.Any(func(decor.Statistics) string { return load(&b.head) })))
	b.all = append(b.all, head)
}

func (b *bars) addLane(l Lane) *laneBar {
	name := l.Name
	if name == string(model.TaskDirect) { // users need not know that its tasks write without a shuffle
		name = "write"
	}
	lb := &laneBar{}
	lb.bar = b.box.New(barSteps, mpb.BarStyle().Lbound("[").Filler("=").Tip(">").Padding(" ").Rbound("]"),
		mpb.PrependDecorators(decor.Name(fmt.Sprintf("  %-7s", name))),
		mpb.AppendDecorators(decor.Any(func(decor.Statistics) string { return load(&lb.text) })),
	)
	b.all = append(b.all, lb.bar)
	return lb
}

func load(p *atomic.Pointer[string]) string {
	if s := p.Load(); s != nil {
		return *s
	}
	return ""
}

func (lb *laneBar) show(c *clock, l Lane) {
	text := c.brief(l)
	lb.text.Store(&text)
	// The bar never reaches its last step: mpb cannot set a complete bar back, and a stage repeats lost tasks.
	lb.bar.SetCurrent(min(int64(l.fraction()*barSteps), barSteps-1))
}

// brief returns the rows and the remaining time of a lane, which leave room for its bar on a terminal of 80 columns.
func (c *clock) brief(l Lane) string {
	text := l.rows()
	if left, ok := c.left(l); ok {
		text = cmp.Or(text, l.count()) + ", " + units.Seconds(left) + " left"
	}
	return text
}

func (b *bars) Close() {
	if b.box == nil {
		return
	}
	b.console.divert(nil)
	for _, bar := range b.all {
		bar.Abort(true)
	}
	b.box.Wait()
	b.box = nil
}
