package core

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/scheduler"
)

// If only the network between two executors fails, each direction is a silent link, and the rules of judge.go would
// find a fault at each end. One end is enough: without its outputs and its readers, no task uses that network.

// faultyEnd returns the executor to which a silent link is attributed, if the link is the only silent one of its reader
// and of its holder. It returns nil if the general rules apply.
func (t *diagnosis) faultyEnd(l *link) *executor {
	lone := func(l *link) bool { return !l.busy && t.byReader[l.reader] == 1 && t.byHolder[l.holder] == 1 }
	_, slow := t.j.fetches.window.readers[l.reader]
	if l.reader == l.holder || !lone(l) || slow || t.reconnects(l) || planted.Is(planted.BothEndsSetAside) {
		return nil
	}
	reverse := func(o *link) bool { return o.reader == l.holder && o.holder == l.reader && lone(o) }
	readerAside, holderAside := l.reader.trouble.kind != scheduler.NoTrouble, l.holder.trouble.kind != scheduler.NoTrouble
	switch {
	case readerAside && holderAside:
		return nil
	case readerAside: // probably because of the other direction, which was used earlier, or in another job
		return l.reader
	case holderAside:
		return l.holder
	case !slices.ContainsFunc(t.silent, reverse):
		return nil
	}
	// The evidence against both is equal. An executor that was set aside before can be the common end of several
	// broken links, and otherwise the one with fewer outputs costs less work.
	return slices.MinFunc([]*executor{l.reader, l.holder}, func(a, b *executor) int {
		return cmp.Or(cmp.Compare(b.trouble.times, a.trouble.times),
			cmp.Compare(len(t.held[a.incarnation()]), len(t.held[b.incarnation()])),
			strings.Compare(string(a.id), string(b.id)))
	})
}
