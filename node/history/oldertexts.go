package history

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// Releases before 0.6.0 have stored texts without codes. This file has the words by which their messages are
// recognized. These words stay when today's messages change.

// olderText is a part of the messages that have a code today.
type olderText struct {
	part string
	code model.Code
}

var olderNotes = []olderText{
	{" is not compacted, because a file in it cannot be read: ", model.CodePartitionDamaged},
	{"another job has to read ", model.CodeFilesLeft},
	{"; left for the next one: ", model.CodeFilesLeft},
	{"the next run merges these with each other", model.CodeFilesLeft},
	{"expired files stay, because the store forbids their removal: ", model.CodeExpiryUnfinished},
	{"the log is not cleaned, because the checkpoint ", model.CodeExpiryUnfinished},
	{"no snapshots were expired: ", model.CodeExpiryUnfinished},
}

var olderFailures = []olderText{
	{"the new data is committed, but the old files could not be removed", model.CodeUnsettled},
	{"and the files with final names could not be removed again", model.CodeUnsettled},
	{", the type that fits the other files, cannot hold exactly: ", model.CodeCannotHold},
	{"repeat the job with --refill", model.CodeNeedsRefill},
}

// olderCode returns the code of a message, or otherwise if no program acts on it.
func olderCode(known []olderText, message string, otherwise model.Code) model.Code {
	if i := slices.IndexFunc(known, func(o olderText) bool { return strings.Contains(message, o.part) }); i >= 0 {
		return known[i].code
	}
	return otherwise
}

// addCodes gives their codes to the texts of a record that was just read.
func (r *Record) addCodes() {
	if f := r.Failure; f != nil && f.Code == "" {
		f.Code = olderCode(olderFailures, f.Message, "")
	}
	if r.Receipt == nil || len(r.Receipt.NoteDetails) > 0 {
		return
	}
	notes := r.Receipt.AllNotes()
	for i, n := range notes {
		notes[i].Code = olderCode(olderNotes, n.Text, n.Code)
	}
	if len(notes) > 0 {
		r.Receipt.NoteDetails = notes
	}
}

// withoutOlderValue cuts a message off where it quotes a bad record, or where DuckDB describes data. Releases before
// 0.11.0 do not state the values of a message, and a coordinator records the jobs of their journals.
func withoutOlderValue(message string) string {
	for _, position := range []string{": line ", ": byte "} {
		if before, rest, ok := strings.Cut(message, position); ok {
			if place, _, hasText := strings.Cut(rest, `: "`); hasText && !strings.Contains(place, model.NotShown) {
				message = before + position + place + ": " + model.NotShown
			}
		}
	}
	for _, kind := range []string{"Conversion Error: ", "Invalid Input Error: ", "Out of Range Error: "} {
		before, detail, ok := strings.Cut(message, kind)
		if ok && strings.ContainsAny(detail, "'\"0123456789\n") && !strings.Contains(detail, model.NotShown) {
			message = before + kind + model.NotShown
		}
	}
	return message
}
