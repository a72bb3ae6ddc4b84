package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/lists"
)

// Limits of the notes of a receipt: they are part of one journal entry.
const (
	MaxNotes     = 100
	maxNoteBytes = 2000
	// maxNotedNames is how many names of files or columns a note lists.
	maxNotedNames = 10
)

// Severity is the weight of a note.
type Severity string

// The severities.
const (
	SeverityNote    Severity = "note"    // the result is right, but the user may not expect it
	SeverityWarning Severity = "warning" // the result may not be the intended one
)

// warningLabel begins the line of a warning.
const warningLabel = string(SeverityWarning) + ": "

// Note is a remark about a job or a dataset. Programs act on its code and its severity, never on its text.
type Note struct {
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`
	// Command is the job that the note proposes, as a command line; "" for none. Text contains it, too.
	Command string `json:"command,omitempty"`
	// Values are the parts of Text that come from the data.
	Values Values `json:"values,omitempty"`
	// Quiet states that the note only repeats what the user has said. Output for people leaves it out.
	Quiet bool `json:"quiet,omitempty"`
}

// Note returns a note with the code.
func (c Code) Note(text string) Note {
	return Note{Code: c, Severity: SeverityNote, Text: brief.Message(text)}
}

// Notef is Note with a format.
func (c Code) Notef(format string, a ...any) Note {
	return c.Note(fmt.Sprintf(format, a...)).Quoting(valuesAmong(format, a)).Proposing(commandAmong(a))
}

// Warning returns a warning with the code.
func (c Code) Warning(text string) Note {
	return Note{Code: c, Severity: SeverityWarning, Text: brief.Message(text)}
}

// Warningf is Warning with a format.
func (c Code) Warningf(format string, a ...any) Note {
	return c.Warning(fmt.Sprintf(format, a...)).Quoting(valuesAmong(format, a)).Proposing(commandAmong(a))
}

// Notes returns a note with the code for each text.
func (c Code) Notes(texts []string) Notes { return lists.Of(texts, c.Note) }

// Proposing returns the note with the command that its text recommends.
func (n Note) Proposing(command string) Note {
	n.Command = command
	return n
}

// Quoting returns the note with those of some values that its text has.
func (n Note) Quoting(values Values) Note {
	n.Values = n.Values.With(values.In(n.Text))
	return n
}

// QuietIf returns the note with Quiet, if the user has stated what it says.
func (n Note) QuietIf(stated bool) Note {
	n.Quiet = stated
	return n
}

// String returns the line of the note in a list of strings: a warning begins with "warning: ".
func (n Note) String() string {
	if n.Severity == SeverityWarning {
		return warningLabel + n.Text
	}
	return n.Text
}

// Labelled returns the note as people get it: its severity, then its text.
func (n Note) Labelled() string { return string(n.Severity) + ": " + n.Text }

// Notes is a list of notes.
type Notes []Note

// Lines returns the String of each note.
func (ns Notes) Lines() []string { return lists.Of(ns, Note.String) }

// Texts returns the text of each note, for lists that have only warnings.
func (ns Notes) Texts() []string { return lists.Of(ns, func(n Note) string { return n.Text }) }

// Shown returns the notes for people: all but the quiet ones.
func (ns Notes) Shown() Notes { return lists.Filter(ns, func(n Note) bool { return !n.Quiet }) }

// Has reports whether a note has the code.
func (ns Notes) Has(c Code) bool {
	return slices.ContainsFunc(ns, func(n Note) bool { return n.Code == c })
}

// NotesOf returns the notes of a message or a record that stores each note twice: as a line, and with its details. The
// lines decide, and one without details gets CodeUnknown.
func NotesOf(lines []string, details Notes) Notes {
	return lists.Of(lines, func(line string) Note {
		if i := slices.IndexFunc(details, func(n Note) bool { return n.String() == line }); i >= 0 {
			return details[i]
		}
		return noteOfLine(line)
	})
}

// noteOfLine is the reverse of Note.String, which leaves out the code.
func noteOfLine(line string) Note {
	if text, ok := strings.CutPrefix(line, warningLabel); ok {
		return CodeUnknown.Warning(text)
	}
	return CodeUnknown.Note(line)
}

// ShortNotes keeps notes small enough for a journal entry: equal ones become one, long ones are cut, and a last one
// counts those above MaxNotes.
func ShortNotes(notes Notes) Notes {
	var out Notes
	kept, more := notes.fairShare()
	for _, n := range kept {
		if len(n.Text) > maxNoteBytes {
			end := maxNoteBytes
			for end > 0 && !utf8.RuneStart(n.Text[end]) {
				end--
			}
			n.Text = n.Text[:end] + "..."
		}
		if len(n.Command) > maxNoteBytes { // a part of a command could do harm
			n.Command = ""
		}
		out = append(out, n)
	}
	if len(more) > 0 {
		out = append(out, CodeMoreNotes.Notef("%d more notes are left out", len(more)).QuietIf(more.Shown() == nil))
	}
	return out
}

// fairShare returns at most MaxNotes different notes in their order, and the others. Those that go are the quiet ones,
// and then the last ones of the most frequent kinds, so that a note for each file cannot push out the only one of
// another kind.
func (ns Notes) fairShare() (kept, more Notes) {
	seen, counts := map[Note]bool{}, map[Note]int{}
	var ranks []int // of each note, among those of its kind
	for _, n := range ns {
		if kind := (Note{Code: n.Code, Severity: n.Severity, Quiet: n.Quiet}); !seen[n] {
			seen[n] = true
			kept, ranks = append(kept, n), append(ranks, counts[kind])
			counts[kind]++
		}
	}
	if len(kept) <= MaxNotes {
		return kept, nil
	}
	order := lists.Indexes(len(kept))
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(lists.TrueFirst(!kept[a].Quiet, !kept[b].Quiet), ranks[a]-ranks[b])
	})
	at := func(i int) Note { return kept[i] }
	return lists.Of(slices.Sorted(slices.Values(order[:MaxNotes])), at), lists.Of(order[MaxNotes:], at)
}

// AllNotes returns the notes of the receipt with their codes.
func (r *Receipt) AllNotes() Notes { return NotesOf(r.Notes, r.NoteDetails) }

// SetNotes replaces the notes of the receipt.
func (r *Receipt) SetNotes(notes Notes) { r.Notes, r.NoteDetails = notes.Lines(), notes }

// AllWarnings returns the warnings of the status with their codes.
func (s *JobStatus) AllWarnings() Notes {
	return NotesOf(lists.Of(s.Warnings, func(text string) string { return warningLabel + text }), s.NoteDetails)
}

// AllNotes returns the notes of the run with their codes.
func (r *ScheduleRun) AllNotes() Notes { return NotesOf(r.Notes, r.NoteDetails) }

// AddNotes adds notes to the receipt of an ended job. It replaces the receipt by a copy, because others share it.
func (s *JobStatus) AddNotes(notes ...Note) {
	if s.Receipt == nil {
		return
	}
	oneLine := func(n Note) Note {
		n.Text = strings.ReplaceAll(n.Text, "\n", "; ")
		return n
	}
	r := *s.Receipt
	r.SetNotes(slices.Concat(r.AllNotes(), ShortNotes(lists.Of(notes, oneLine))))
	s.Receipt = &r
}

// AddNote is AddNotes for a line without a code.
func (s *JobStatus) AddNote(note string) { s.AddNotes(noteOfLine(note)) }

// NameSome lists the names that fit into a line, and the number of the others, for a note or an error.
func NameSome(names []string) string { return NameFirst(maxNotedNames, names) }

// NameFirst is NameSome for at most n names.
func NameFirst(n int, names []string) string { return brief.Names(n, names) }

// NumberOf returns a number with a noun, such as "1 file" or "1200 files", for a note or an error.
func NumberOf(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
