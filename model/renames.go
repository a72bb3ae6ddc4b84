package model

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Rename gives a top-level column of the input another name. If a file has no such column, From can be the dotted path
// of a field of a structure, which then becomes a column; see Renames.PathOf.
type Rename struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Loose states that a file without From has the column in another case, or already as To; see Renames.In.
	Loose bool `json:"loose,omitempty"`
}

// Renames are applied when a file of the input is opened, so that all later steps have only the new names.
type Renames []Rename

// displacedSuffix ends the name of a column of the input whose own name a Rename gives to another column.
const displacedSuffix = " (of the input)"

// In returns the renames for a file with some columns. None of them is Loose.
func (all Renames) In(columns []string) Renames {
	own := slices.Clone(all)
	for i, r := range all {
		own[i].Loose = false
		if !r.Loose || slices.Contains(columns, r.From) {
			continue
		}
		isFree := func(c string) bool {
			return !slices.ContainsFunc(own, func(o Rename) bool { return o.From == c || (o.To == c && c != r.To) })
		}
		if k := slices.IndexFunc(columns, func(c string) bool { return strings.EqualFold(c, r.From) && isFree(c) }); k >= 0 {
			own[i].From = columns[k]
		} else if slices.Contains(columns, r.To) && isFree(r.To) {
			own[i].From = r.To
		}
	}
	return own
}

// Of returns the name that a job has for a column of the files.
func (all Renames) Of(stored string) string {
	if i := slices.IndexFunc(all, func(r Rename) bool { return r.From == stored }); i >= 0 {
		return all[i].To
	}
	if slices.ContainsFunc(all, func(r Rename) bool { return r.To == stored }) {
		return Displaced(stored)
	}
	return stored
}

// OfAll is Of for all columns of a file.
func (all Renames) OfAll(stored []string) []string {
	if len(all) == 0 {
		return stored
	}
	return lists.Of(stored, all.In(stored).Of)
}

// Stored is the inverse of Of. For the old name of a renamed column it returns a name that the files do not have.
func (all Renames) Stored(name string) string {
	for _, r := range all {
		switch name {
		case r.To:
			return r.From
		case Displaced(r.To):
			return r.To
		}
	}
	if slices.ContainsFunc(all, func(r Rename) bool { return r.From == name }) {
		return Displaced(name)
	}
	return name
}

// PathOf returns the path of the field that a column is made from in files that lack it; "" if there is none.
func (all Renames) PathOf(name string) string {
	for _, r := range all {
		if r.To == name && !r.Loose && strings.Contains(r.From, ".") {
			return r.From
		}
	}
	return ""
}

// Parents returns the names that a job has for the columns with which the results of PathOf begin.
func (all Renames) Parents() (names []string) {
	for _, r := range all {
		if first, _, ok := strings.Cut(all.PathOf(r.To), "."); ok {
			names = append(names, all.Of(UnquoteName(first)))
		}
	}
	return names
}

// Displaced returns the name that a job has for a column of the input whose name it gives to another column.
func Displaced(name string) string { return name + displacedSuffix }

// OfPath is Of for the dotted path of a column or a field.
func (all Renames) OfPath(path string) string { return renamePath(path, all.Of) }

// StoredPath is the inverse of OfPath.
func (all Renames) StoredPath(path string) string { return renamePath(path, all.Stored) }

// renamePath renames the longest beginning of a path that has another name, because a name can contain dots.
func renamePath(path string, rename func(string) string) string {
	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '.') {
		if name := rename(path[:end]); name != path[:end] {
			return name + path[end:]
		}
	}
	return path
}

// Formers returns the new names by the old ones, without the old names that are also new ones.
func (all Renames) Formers() map[string]string {
	names := make(map[string]string, len(all))
	for _, r := range all {
		names[r.From] = r.To
	}
	for _, r := range all {
		delete(names, r.To)
	}
	return names
}
