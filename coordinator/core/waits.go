package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// wait describes the readers that wait for one holder. Without readers it describes a slow reader, which is in holder.
type wait struct {
	holder  model.ExecutorID
	addr    string
	readers []model.ExecutorID // ascending
	verb    string             // for one reader
	verbs   string             // for several
	cause   string
}

// Limits of the texts.
const (
	maxNamedReaders = 5
	maxNamedHolders = 6
)

const reachAdvice = "every executor must reach the address of every other one: check --listen and --advertise of the " +
	"executors, firewalls and the MTU between them, and the disks of --temp-dir"

const damageAdvice = "the executors reach each other, but map outputs are damaged or removed: check the disks of " +
	"--temp-dir, programs that clean them, and the memory of the machines"

func (w wait) String() string {
	if len(w.readers) == 0 {
		return fmt.Sprintf("executor %s at %s %s", w.holder, w.addr, w.cause)
	}
	verb := w.verbs
	if len(w.readers) == 1 {
		verb = w.verb
	}
	return fmt.Sprintf("%s %s %s at %s (%s)", nameExecutors(w.readers), verb, w.holder, w.addr, w.cause)
}

// waitOf describes silent links to one holder.
func waitOf(links []*link) wait {
	w := wait{holder: links[0].holder.id, addr: links[0].holder.addr, verb: "waits for", verbs: "wait for"}
	busy := true
	for _, l := range links {
		w.readers = append(w.readers, l.reader.id)
		w.cause = cmp.Or(w.cause, l.cause)
		busy = busy && l.busy
	}
	slices.Sort(w.readers)
	w.readers = slices.Compact(w.readers)
	switch {
	case busy:
		w.cause = "it is busy"
	case w.cause == "":
		w.cause = "it sends nothing"
	default:
		w.verb, w.verbs = "does not reach", "do not reach"
	}
	return w
}

// waitsOf describes silent links, ordered by holder.
func waitsOf(links []*link) []wait {
	links = slices.Clone(links)
	slices.SortStableFunc(links, func(a, b *link) int { return cmp.Compare(a.holder.id, b.holder.id) })
	var waits []wait
	for len(links) > 0 {
		n := 1
		for n < len(links) && links[n].holder == links[0].holder {
			n++
		}
		waits, links = append(waits, waitOf(links[:n])), links[n:]
	}
	return waits
}

func slowWait(x *executor, h holderSpeed) wait {
	w := wait{holder: x.id, addr: x.addr, verb: "waits for", verbs: "wait for",
		cause: fmt.Sprintf("it sends %s/s, the others %s/s", model.Size(h.rate), model.Size(h.others))}
	for _, r := range h.waiters {
		w.readers = append(w.readers, r.id)
	}
	slices.Sort(w.readers)
	return w
}

func slowReaderWait(x *executor, r readerSpeed) wait {
	return wait{holder: x.id, addr: x.addr,
		cause: fmt.Sprintf("receives %s/s, others %s/s from the same executors", model.Size(r.rate), model.Size(r.others))}
}

func describeWaits(waits []wait) string {
	parts := lists.Of(waits[:min(len(waits), maxNamedHolders)], wait.String)
	if more := len(waits) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("the same for %d more executors", more))
	}
	return strings.Join(parts, "; ")
}

// showWaits updates the list of the holders that the readers of a job wait for. Those with the most readers are first.
func (c *Core) showWaits(j *job) {
	f := &j.fetches
	waits := waitsOf(lists.Filter(f.links, (*link).silent))
	for _, x := range c.executorList {
		h := f.window.holders[x]
		if h.slow > 0 && !slices.ContainsFunc(waits, func(w wait) bool { return w.holder == x.id }) {
			waits = append(waits, slowWait(x, h))
		}
		if r, slow := f.window.readers[x]; slow {
			waits = append(waits, slowReaderWait(x, r))
		}
	}
	slices.SortStableFunc(waits, func(a, b wait) int { return cmp.Compare(len(b.readers), len(a.readers)) })
	if describeWaits(waits) != describeWaits(f.waits) {
		c.markChanged(j)
	}
	f.waits = waits
}

// unreachable returns the failure of a job whose readers get nothing. It also names the readers that were set aside.
func (c *Core) unreachable(j *job) *model.Failure {
	links := slices.DeleteFunc(slices.Clone(j.fetches.links), func(l *link) bool { return !l.silent() && !l.abandoned })
	return model.Failf(model.ReasonFetchFailed, "no map output has arrived for %v: %s; %s",
		c.now.Sub(j.fetches.lastProgress).Truncate(time.Second), describeWaits(waitsOf(links)), reachAdvice)
}

// whyTroubled returns why a living executor is set aside or avoided, or which executors wait for it; "" if none of that
// applies.
func (c *Core) whyTroubled(x *executor) string {
	if x.trouble.why != "" {
		return x.trouble.why
	}
	if why, _ := c.whyAvoided(x); why != "" {
		return why
	}
	for _, j := range c.active {
		if i := slices.IndexFunc(j.fetches.waits, func(w wait) bool { return w.holder == x.id }); i >= 0 && j.live() {
			return j.fetches.waits[i].String()
		}
	}
	return ""
}
