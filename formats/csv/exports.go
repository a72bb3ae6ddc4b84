package csv

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// A warehouse writes all parts of an export with the same escapes, but only a part with a delimiter or a quote in a
// text shows them. So files with the same delimiter whose names differ only in digits share what one of them shows,
// unless another one has a backslash that is no escape.

// escaping is where a backslash is an escape.
type escaping byte

const (
	escapesNowhere escaping = iota
	escapesInQuotes
	escapesEverywhere
)

func (d *dialect) escaping() escaping {
	switch {
	case d.bareEscapes:
		return escapesEverywhere
	case d.escape == '\\':
		return escapesInQuotes
	}
	return escapesNowhere
}

const (
	// maxExports limits the exports that a dataset remembers, because the names of each night can have a new id.
	maxExports = 64
	// searchedBytes is the text in which the parts of a job are searched for a contradiction, together.
	searchedBytes = 128 << 20
)

var digitRuns = lazy.Regexp(`\d+`)

// exportName returns model.Export.Name for a file.
func exportName(file string, delimiter byte) string {
	name := digitRuns().ReplaceAllString(path.Base(textfile.TrimEnding(file)), "0")
	sum := sha256.Sum256(append([]byte(name), delimiter))
	return fmt.Sprintf("%x", sum[:6])
}

// escapingOf returns the escapes of the export with a name.
func escapingOf(exports []model.Export, name string) escaping {
	switch i := slices.IndexFunc(exports, func(e model.Export) bool { return e.Name == name }); {
	case i < 0:
		return escapesNowhere
	case exports[i].Unquoted:
		return escapesEverywhere
	}
	return escapesInQuotes
}

// part is what the beginning of a file shows about the escapes of its export.
type part struct {
	export string // "" if options or its layout rule out escapes
	// own are the escapes with which it is read alone, and shown those that its text has proved.
	own, shown escaping
	// plain states that it has nothing that could contradict escapes.
	plain bool
	// backslash states that it has one that is not that of \N.
	backslash bool
}

// partOf returns the part for the beginning of a file that has a layout.
func partOf(file, text string, l *layout, g given) part {
	if !g.mayEscape() || l.log || l.undivided {
		return part{}
	}
	p := part{export: exportName(file, l.delimiter), own: l.escaping(), shown: l.escaping(),
		plain: !strings.Contains(text, `\`) && !strings.Contains(text, string([]byte{l.quote, l.quote}))}
	p.backslash = strings.Count(text, `\`) > strings.Count(text, `\N`)
	if g.quote && p.own == escapesInQuotes {
		p.shown = escapesNowhere // an option has named them
	}
	return p
}

// sharedEscapes returns the exports whose escapes are known after a job with some files, the latest ones last. differs
// states that some part has fewer escapes when it is read alone.
func sharedEscapes(ctx context.Context, files []record.Source, parts []part, o Options,
	l textinfer.Limits) (exports []model.Export, differs bool, err error) {
	exports = slices.Clone(l.Feed.Known.Exports)
	levels := map[string]escaping{}
	for _, e := range exports {
		levels[e.Name] = escapingOf(exports, e.Name)
	}
	for _, p := range parts {
		if p.shown > levels[p.export] {
			levels[p.export] = p.shown
		}
	}
	var silent []int
	for i, p := range parts {
		if levels[p.export] > p.own {
			silent = append(silent, i)
		}
	}
	contradicts := make([]bool, len(silent))
	l.Bytes = max(searchedBytes/int64(max(len(silent), 1)), sniffBytes)
	err = parallel.Each(ctx, runtime.GOMAXPROCS(0), len(silent), func(i int) (err error) {
		src, p := files[silent[i]], parts[silent[i]]
		if p.plain && l.Bytes == sniffBytes { // the coordinator need not open each of very many files
			return nil
		}
		if contradicts[i], err = contradictsEscapes(ctx, src, o, l, levels[p.export]); err != nil {
			return record.InputFailure(src.Name, err)
		}
		return nil
	})
	for i, file := range silent {
		if contradicts[i] {
			levels[parts[file].export] = escapesNowhere
		}
	}
	differs = slices.ContainsFunc(parts, func(p part) bool { return levels[p.export] > p.own })
	return withLevels(exports, parts, levels), differs, err
}

// withLevels updates a list of exports. Unchanged ones keep their places, so that the usual job stores nothing new.
func withLevels(exports []model.Export, parts []part, levels map[string]escaping) []model.Export {
	listed := map[string]bool{}
	var out []model.Export
	add := func(name string) {
		if level := levels[name]; level != escapesNowhere && !listed[name] {
			listed[name] = true
			out = append(out, model.Export{Name: name, Unquoted: level == escapesEverywhere})
		}
	}
	for _, e := range exports {
		add(e.Name)
	}
	for _, p := range parts {
		add(p.export)
	}
	return out
}

// contradictsEscapes reports whether a record in the first l.Bytes of a file shows that its writer uses fewer escapes.
func contradictsEscapes(ctx context.Context, src record.Source, o Options, l textinfer.Limits,
	level escaping) (found bool, err error) {
	s := &sample{options: o, limits: l}
	if err := s.sniff(src); err != nil {
		return false, err
	}
	set, err := s.settings(src)
	if err != nil {
		return false, err
	}
	sc, err := scan(ctx, src, src.Whole(), set)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, sc.Close()) }()
	t := escapeTrial{own: set.dialect, other: set.dialect}
	t.other.escape, t.other.bareEscapes = '\\', level == escapesEverywhere
	for sc.Offset < l.Bytes {
		// A record that cannot be read without the escapes is no evidence against them. Tasks report other errors.
		if ok, err := sc.next(); !ok || err != nil {
			return false, context.Cause(ctx)
		}
		if t.fails(sc.rec) {
			return true, nil
		}
	}
	return false, nil
}

// escapeTrial compares how the records of a file are read with its own dialect, and with more escapes.
type escapeTrial struct {
	own, other dialect
	width      int // the number of fields in the first record without a backslash
	fields     []field
	scratch    []byte
}

// fails reports whether the writer of a record cannot have used the escapes.
func (t *escapeTrial) fails(rec []byte) bool {
	hasBackslash := bytes.IndexByte(rec, '\\') >= 0
	doubles := t.own.quote != 0 && t.own.escape == t.own.quote && bytes.Contains(rec, []byte{t.own.quote, t.own.quote})
	if len(rec) == 0 || (t.width > 0 && !hasBackslash && !doubles) {
		return false
	}
	var problem string
	t.fields, problem = t.own.split(rec, t.fields[:0], &t.scratch)
	if t.width == 0 && !hasBackslash {
		t.width = len(t.fields)
	}
	fits := problem == "" && len(t.fields) == t.width
	for _, f := range t.fields {
		gainsEscapes := (f.quoted && t.own.escape != '\\') || (!f.quoted && t.other.bareEscapes)
		if gainsEscapes && t.isUnescaped(f, fits) {
			return true
		}
	}
	if !fits {
		return false
	}
	t.fields, problem = t.other.split(rec, t.fields[:0], &t.scratch)
	return problem != "" || len(t.fields) != t.width // C:\temp\ ends a field
}

// isUnescaped reports whether a field has a backslash that escapes nothing, as in C:\data, or quotes without one where
// a writer with escapes would have put it. fits states that the record has the right fields.
func (t *escapeTrial) isUnescaped(f field, fits bool) bool {
	var escapedQuote, plainQuote bool
	for i := 0; i < len(f.text); i++ {
		plainQuote = plainQuote || f.text[i] == '"'
		if f.text[i] != '\\' || i+1 == len(f.text) {
			continue
		}
		i++
		if !t.own.isEscaped(f.text[i]) {
			return true
		}
		escapedQuote = escapedQuote || f.text[i] == '"'
	}
	if f.quoted {
		return plainQuote && fits // it was doubled
	}
	return plainQuote && escapedQuote // JSON
}
