package ui

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// maxPartitionLines limits the partitions that Compactions lists.
const maxPartitionLines = 20

// Compactions prints what a compaction does with the partitions, and the reasons. Of many partitions it lists those
// with the most rewritten files, and has one line for the other ones that change, and one for those that do not.
func Compactions(w io.Writer, parts []layout.Compaction) error {
	p := &printer{w: w}
	p.compactions(parts, "--dry-run -o json")
	return p.err
}

// compactions names the flags with which the command lists all partitions, if it leaves some out.
func (p *printer) compactions(parts []layout.Compaction, flags string) {
	lines, total := parts, sumOf(parts)
	if len(parts) > maxPartitionLines {
		lines = summarized(parts)
	}
	t := columns("partition", ">files", ">size", "rewritten files", "why")
	for _, c := range lines {
		what := "no change"
		if c.Rewrite > 0 {
			what = fmt.Sprintf("%d into about %d", c.Rewrite, c.After)
		}
		if c.Later > 0 {
			what += fmt.Sprintf("; %d in a later job", c.Later)
		}
		t.AppendRow([]any{c.Dir, Count(int64(c.Files)), Size(c.Bytes), what, c.Why})
	}
	p.line("%s", t.Render())
	if len(parts) > maxPartitionLines {
		p.line("(%s lists each partition)", flags)
	}
	if total.Rewrite > 0 {
		p.line("\n%s into about %s", counted(int64(total.Rewrite), "file"), Count(int64(total.After)))
	} else {
		p.line("\nnothing to rewrite") // the job may still expire snapshots or remove orphans
	}
	if total.RewriteRows > 0 {
		changed := lists.Count(parts, func(c layout.Compaction) bool { return c.Rewrite > 0 })
		p.line("these files hold %s in %s; compaction keeps all of these rows", counted(total.RewriteRows, "row"),
			counted(int64(changed), "partition"))
	}
}

// TableLocation prints where the table of a dry run has its files.
func TableLocation(w io.Writer, location string) error {
	p := &printer{w: w}
	p.line("the table is in %s", location)
	return p.err
}

func summarized(parts []layout.Compaction) (lines []layout.Compaction) {
	parts = slices.Clone(parts)
	slices.SortStableFunc(parts, func(a, b layout.Compaction) int { return cmp.Compare(b.Rewrite, a.Rewrite) })
	changed := lists.Count(parts, func(c layout.Compaction) bool { return c.Rewrite > 0 })
	listed := min(changed, maxPartitionLines/2)
	lines = slices.Clone(parts[:listed])
	for _, rest := range [][]layout.Compaction{parts[listed:changed], parts[changed:]} {
		if len(rest) > 0 {
			sum := sumOf(rest)
			sum.Dir = counted(int64(len(rest)), "partition")
			lines = append(lines, sum)
		}
	}
	return lines
}

// sumOf returns the sums of some partitions, with their reason if all have the same one.
func sumOf(parts []layout.Compaction) (sum layout.Compaction) {
	for i, c := range parts {
		sum.Files, sum.Bytes = sum.Files+c.Files, sum.Bytes+c.Bytes
		sum.Rewrite, sum.After = sum.Rewrite+c.Rewrite, sum.After+c.After
		sum.RewriteRows, sum.Later = sum.RewriteRows+c.RewriteRows, sum.Later+c.Later
		if i == 0 {
			sum.Why = c.Why
		} else if c.Why != parts[0].Why {
			sum.Why = "for example: " + parts[0].Why
		}
	}
	return sum
}

// fates describe the fates of leftovers, and those in a dry run.
var fates = map[publish.Fate][2]string{
	publish.FateAlive: {"the job is running: nothing changed", "the job is running: nothing would change"},
	publish.FateKept: {"the job died recently: its files are kept for sluice resume",
		"the job died recently: its files would be kept for sluice resume"},
	publish.FateRemoved: {"the job died: its staged files were removed",
		"the job died: its staged files would be removed"},
	publish.FateEnded: {"the job died: it cannot commit any more, but not all cleaning is permitted", ""},
	publish.FateUndone: {"the job died while it was publishing: undone, the output has the old data",
		"the job died while it was publishing: would be undone"},
	publish.FateFinished: {"the job died after its commit: finished, the output has the new data",
		"the job died after its commit: would be finished"},
	publish.FateOpen: {"",
		"the job died during its commit: would be finished if the table still permits that, else undone"},
}

// rowFates are fates of the rows that a program has sent to a cluster.
var rowFates = map[publish.Fate][2]string{
	publish.FateAlive: {"the program or its job is running: nothing changed",
		"the program or its job is running: nothing would change"},
	publish.FateKept: {"the program died recently: they are kept, because a job may read them",
		"the program died recently: they would be kept, because a job may read them"},
	publish.FateRemoved: {"the program died: they were removed", "the program died: they would be removed"},
}

// Leftovers prints what jobs left in outputs, and what was done about it.
func Leftovers(w io.Writer, left []publish.Leftover, dry bool) error {
	p := &printer{w: w}
	for _, l := range left {
		texts := fates[l.Fate]
		if l.Rows != "" {
			texts = rowFates[l.Fate]
		}
		text := texts[0]
		if dry {
			text = texts[1]
		}
		if l.Rows != "" {
			p.line("%s: %s of rows for a job on a cluster in %s; %s", l.Rows, Size(l.Bytes), counted(l.Files, "file"), text)
			continue
		}
		p.line("%s: job %s, %s staged in %s; %s", l.Out, l.Job, Size(l.Bytes), counted(l.Files, "file"), text)
	}
	if len(left) == 0 {
		p.line("nothing to clean up")
	}
	return p.err
}
