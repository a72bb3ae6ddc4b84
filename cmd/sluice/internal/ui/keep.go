package ui

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/node/keep"
)

// Health prints the result of a dry run of keep.
func Health(w io.Writer, r *keep.Round) error {
	t := columns("table", "format", ">files", ">small", ">deletes", ">snapshots", ">files saved", ">rewritten", ">expiring",
		"state")
	for _, k := range r.Tables {
		state := string(k.State)
		if k.State == keep.StateDue {
			state += " for " + waited(r.Ended.Sub(k.DueSince))
		}
		t.AppendRow([]any{k.Name, k.Format, Count(k.Files), Count(k.SmallFiles), Count(k.DeleteFiles), Count(k.Snapshots),
			Count(k.Work.FilesSaved), Size(k.Work.BytesRewritten), Size(k.Work.ExpiredBytes), state})
	}
	p := &printer{w: w}
	p.line("%s\n", t.Render())
	for _, k := range r.Tables {
		if k.Location != "" && k.Location != k.Name {
			p.line("%s is in %s", k.Name, k.Location)
		}
		if k.Reason != "" {
			p.line("%s: %s", k.Name, k.Reason)
		}
		for _, note := range k.NoteDetails {
			p.note(k.Name+": ", note)
		}
	}
	p.line("%s; a round would %s", statesOf(r),
		cmp.Or(workOf(r.Work, "rewrite", "expire", "remove"), "change no file"))
	return p.err
}

// waited returns a long time in its largest unit.
func waited(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return counted(int64(d/day), "day")
	case d >= 2*time.Hour:
		return counted(int64(d/time.Hour), "hour")
	}
	return counted(int64(d/time.Minute), "minute")
}

// Kept prints what a round has done with a table, and its new notes. It prints nothing for a table without news. A
// fault goes to faults.
func Kept(w, faults io.Writer, t *keep.Table, now time.Time) error {
	p, stamp := &printer{w: w}, now.Format(time.DateTime)
	if done := workOf(t.Work, "rewrote", "expired", "removed"); done != "" {
		if len(t.Jobs) > 0 { // the removal of orphans needs none
			done += fmt.Sprintf(" (job %s)", t.Jobs[len(t.Jobs)-1])
		}
		if t.Location != "" && t.Location != t.Name {
			done += " in " + t.Location
		}
		p.line("%s  %s: %s", stamp, t.Name, done)
	}
	for _, note := range t.NoteDetails {
		p.note(stamp+"  "+t.Name+": ", note)
	}
	if t.Repeated || t.Reason == "" || p.err != nil {
		return p.err
	}
	if t.State.IsFault() {
		p = &printer{w: faults}
	}
	pause := ""
	if !t.PausedUntil.IsZero() {
		pause = "; the next try is after " + t.PausedUntil.In(now.Location()).Format(time.TimeOnly)
	}
	p.line("%s  %s is %s: %s%s", stamp, t.Name, wordFor(t.State), t.Reason, pause)
	return p.err
}

func wordFor(s keep.State) string {
	return map[keep.State]string{keep.StateDue: "still due", keep.StateDamaged: "damaged", keep.StateRefused: "refused",
		keep.StateFailed: "not kept"}[s]
}

// KeepRound prints the last line of a round.
func KeepRound(w io.Writer, r *keep.Round) error {
	p := &printer{w: w}
	p.line("%s  %s; %s", r.Ended.Local().Format(time.DateTime), statesOf(r),
		cmp.Or(workOf(r.Work, "rewrote", "expired", "removed"), "no file was changed"))
	return p.err
}

// statesOf counts the tables of a round by their states.
func statesOf(r *keep.Round) string {
	var parts []string
	for _, state := range keep.States {
		if n := lists.Count(r.Tables, func(t keep.Table) bool { return t.State == state }); n > 0 {
			parts = append(parts, fmt.Sprint(Count(int64(n)), " ", state))
		}
	}
	return strings.TrimSuffix(counted(int64(len(r.Tables)), "table")+": "+strings.Join(parts, ", "), ": ")
}

// workOf describes work with three verbs; "" if there is none.
func workOf(w keep.Work, rewrite, expire, remove string) string {
	var parts []string
	if w.FilesRewritten > 0 {
		parts = append(parts, fmt.Sprintf("%s %s with %s into %s", rewrite, counted(w.FilesRewritten, "file"),
			Size(w.BytesRewritten), Count(w.FilesRewritten-w.FilesSaved)))
	}
	if w.SnapshotsExpired+w.ExpiredFiles > 0 {
		text := expire + " "
		if w.SnapshotsExpired > 0 { // Delta removes files without the commits that name them
			text += counted(w.SnapshotsExpired, "snapshot") + " and "
		}
		text += counted(w.ExpiredFiles, "file")
		if w.ExpiredBytes > 0 { // the metadata has no sizes of manifest lists
			text += " with " + Size(w.ExpiredBytes)
		}
		parts = append(parts, text)
	}
	if w.OrphanFiles > 0 {
		parts = append(parts, fmt.Sprintf("%s %s with %s", remove, counted(w.OrphanFiles, "orphan file"),
			Size(w.OrphanBytes)))
	}
	return strings.Join(parts, ", and ")
}
