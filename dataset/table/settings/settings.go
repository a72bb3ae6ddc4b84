// Package settings lists the known properties of tables and of their stores, and decides what each means for a job.
//
// A setting is refused only if its neglect gives some reader wrong rows, or weakens encryption. The list also makes
// docs/reference/table-settings.md.
package settings

import (
	"cmp"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// Treatment is what a job does about a setting.
type Treatment string

// The treatments.
const (
	// Honoured settings are followed, or concern only work that Sluice does not do.
	Honoured Treatment = "honoured"
	// Noted settings are not followed, and the job continues.
	Noted   Treatment = "noted"
	Refused Treatment = "refused"
)

// Occasion names the jobs that get the note or the refusal of a setting, in the words of the manual. A setting without
// one has no message: many tables have it, or a feature of the protocol decides.
type Occasion string

// The occasions.
const (
	AllJobs     Occasion = "all jobs"
	Changes     Occasion = "changes"
	NewRows     Occasion = "new rows"
	Replacing   Occasion = "deletes, and modes that replace rows"
	Compactions Occasion = "compactions"
	Keys        Occasion = "`--key`"
	Partitions  Occasion = "changes of a partitioned table"
	// The other occasions do not follow from a Job. The caller detects them, and calls List.Among.
	Access Occasion = "jobs without credentials from the catalog"
	Shared Occasion = "jobs on a cluster, or with a URI as `--catalog`"
)

// Setting describes properties that have the same treatment.
type Setting struct {
	// Names are separated by spaces. One that ends with '*' is a prefix.
	Names     string
	Treatment Treatment
	When      Occasion
	// With and Except limit the treatment to some values, or to all others. They are in lower case.
	With, Except []string
	// Effect is the text for the manual.
	Effect string
	// Message is the note or the refusal. {name}, {value} and {table} are replaced. The default names the property and
	// continues with Effect; it has no value, which can be a secret.
	Message string
	// Waived is the warning that replaces the refusal if the job has Job.WillRegenerateManifest.
	Waived string
	// Severity is that of the note of a Noted setting; the default is model.SeverityNote.
	Severity model.Severity
}

// List has the settings of a table format or of a store.
type List struct {
	// Prefixes select the properties that get a note if they are unknown. Users also store their own ones in a table.
	Prefixes []string
	Settings []Setting
}

// Job is what the treatment of a setting depends on.
type Job struct {
	// Mode is "" for a job that only reads.
	Mode                   table.Mode
	HasKey, Partitioned    bool
	WillRegenerateManifest bool
	// Table is the location of the table.
	Table string
}

func (j *Job) is(o Occasion) bool {
	changes := j.Mode != ""
	return map[Occasion]bool{
		AllJobs: true, Changes: changes, NewRows: changes && j.Mode != table.Compact && j.Mode != table.DeleteRows,
		Replacing:   j.Mode == table.Overwrite || j.Mode == table.OverwritePartitions || j.Mode.ChangesRows(),
		Compactions: j.Mode == table.Compact, Keys: j.HasKey, Partitions: changes && j.Partitioned,
	}[o]
}

func (j *Job) waives(s *Setting) bool { return s.Waived != "" && j.WillRegenerateManifest }

// fill completes a message. The location of the table stands between the backticks of Spark's SQL.
func (j *Job) fill(message, name, value string) string {
	location := strings.ReplaceAll(j.Table, "`", "``")
	return strings.NewReplacer("{name}", name, "{value}", value, "{table}", location).Replace(message)
}

// Refusal returns the reason why a job on a table with some properties is refused, or nil.
func (l *List) Refusal(properties map[string]string, j Job) error {
	for s, name := range l.inEffect(properties) {
		if j.is(s.When) && s.Treatment == Refused && !j.waives(s) {
			return errors.New(j.fill(s.Message, name, properties[name]))
		}
	}
	return nil
}

// Notes returns the notes of a job that is not refused.
func (l *List) Notes(properties map[string]string, j Job) (notes model.Notes) {
	for s, name := range l.inEffect(properties) {
		switch {
		case !j.is(s.When):
		case j.waives(s):
			notes = append(notes, model.CodeTableProperty.Warning(j.fill(s.Waived, name, properties[name])))
		case s.Treatment == Noted:
			text := j.fill(cmp.Or(s.Message, notFollowed("{name}", s.Effect)), name, properties[name])
			notes = append(notes,
				model.Note{Code: model.CodeTableProperty, Severity: cmp.Or(s.Severity, model.SeverityNote), Text: text})
		}
	}
	if unknown := l.unknown(properties); j.Mode != "" && len(unknown) > 0 {
		notes = append(notes, model.CodeTableProperty.Note(
			"the table has properties that Sluice does not know, and does not follow: "+
				model.NameSome(unknown)))
	}
	return notes
}

func notFollowed(name, why string) string { return "the property " + name + " is not followed: " + why }

// Among returns the names of the properties that are noted or refused on an occasion.
func (l *List) Among(properties map[string]string, o Occasion) (names []string) {
	for s, name := range l.inEffect(properties) {
		if s.When == o {
			names = append(names, name)
		}
	}
	return names
}

// inEffect returns the properties whose values have the treatment of their setting, in the order of the list.
func (l *List) inEffect(properties map[string]string) iter.Seq2[*Setting, string] {
	return func(yield func(*Setting, string) bool) {
		names := slices.Sorted(maps.Keys(properties))
		for i := range l.Settings {
			s := &l.Settings[i]
			if s.When == "" {
				continue
			}
			for _, name := range names {
				if s.has(name) && s.appliesTo(properties[name]) && !yield(s, name) {
					return
				}
			}
		}
	}
}

func (l *List) unknown(properties map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(properties)), func(name string) bool {
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		return !slices.ContainsFunc(l.Prefixes, hasPrefix) || l.has(name)
	})
}

func (l *List) has(name string) bool {
	return slices.ContainsFunc(l.Settings, func(s Setting) bool { return s.has(name) })
}

// has reports whether a name is among those of the setting. A refusal applies to a name in any case, which Spark
// accepts. Other settings are read by their exact names, so that another spelling gets the note for unknown ones.
func (s *Setting) has(name string) bool {
	names := s.Names
	if s.Treatment == Refused {
		name, names = strings.ToLower(name), strings.ToLower(names)
	}
	for pattern := range strings.FieldsSeq(names) {
		if prefix, open := strings.CutSuffix(pattern, "*"); name == pattern || (open && strings.HasPrefix(name, prefix)) {
			return true
		}
	}
	return false
}

func (s *Setting) appliesTo(value string) bool {
	value = normal(value)
	if s.With != nil {
		return slices.Contains(s.With, value)
	}
	return value != "" && !slices.Contains(s.Except, value)
}

func normal(value string) string { return strings.ToLower(strings.TrimSpace(value)) }

// The values of switches.
var on, off = []string{"true"}, []string{"false"}
