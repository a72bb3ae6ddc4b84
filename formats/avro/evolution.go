package avro

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	library "github.com/twmb/avro"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Declarations are the parts of a schema that its columns do not show, and that Avro's own readers use to read one
// version of the schema as another. They do not change.
type Declarations struct {
	// Columns has the units of numbers and the names of branches. It has an element for each integer, so that one
	// without a unit differs from one whose unit is not known.
	Columns declared.Columns
	// Ignored describes the logical types that are not valid, by path.
	Ignored map[string]string

	fields map[string]bool // the paths of all fields of records
	// resolved are the paths of the fields with aliases, or with a default other than null.
	resolved []string
}

func (d *Declarations) addField(path string, f *library.SchemaField) {
	d.fields[path] = true
	if f.Default != nil || len(f.Aliases) > 0 {
		d.resolved = append(d.resolved, path)
	}
}

// addLeaf records what a type without parts declares. isTime states that it has the logical type of a time.
func (d *Declarations) addLeaf(path string, t *library.SchemaNode, isTime bool) {
	if invalid, ok := t.Props[ignoredType].(string); ok {
		d.Ignored[path] = invalid
	}
	name, _ := t.Props["connect.name"].(string)
	unit := declared.OfConnect(name)
	switch {
	case defines(t):
		d.Columns[path] = model.Declaration{Branches: branchNames([]*library.SchemaNode{t})}
	case isTime:
	case t.Type == "int", t.Type == "long", t.Type == "double" && unit.Unit != "":
		d.Columns[path] = unit
	}
}

// branchNames returns the names by which Avro matches the branches of unions: that of a named type without its
// namespace, or else the type. Types that differ only in their namespaces keep them.
func branchNames(types []*library.SchemaNode) []string {
	short := lists.Of(types, func(t *library.SchemaNode) string {
		if !defines(t) {
			return t.Type
		}
		return t.Name[strings.LastIndexByte(t.Name, '.')+1:]
	})
	count := map[string]int{}
	for _, name := range short {
		count[name]++
	}
	for i, t := range types {
		if _, full := nameOf(t); count[short[i]] > 1 && defines(t) {
			short[i] = strings.ReplaceAll(full, ".", "_")
		}
	}
	return short
}

// Versions compares the schemas of the files of one input. The zero value has no files.
type Versions struct {
	files   map[*Declarations]string // the first file with each schema
	schemas []*Declarations
}

// Add adds the schema of a file.
func (v *Versions) Add(file string, d *Declarations) {
	if _, seen := v.files[d]; seen {
		return
	}
	if v.files == nil {
		v.files = map[*Declarations]string{}
	}
	v.files[d] = file
	v.schemas = append(v.schemas, d)
}

// Notes returns a line for each field that some files lack, and for which Avro's own readers would use its default
// or an alias, and for each logical type that is ignored.
func (v *Versions) Notes() []string {
	var notes []string
	noted := map[string]bool{}
	ignored := map[string]bool{}
	for _, d := range v.schemas {
		for _, path := range slices.Sorted(maps.Keys(d.Ignored)) {
			if !ignored[path] {
				notes = append(notes, fmt.Sprintf("column %q has the logical type %s in %s, which is not valid and is ignored, "+
					"as Avro specifies: the values are the bytes of the unscaled numbers", path, d.Ignored[path], v.files[d]))
			}
			ignored[path] = true
		}
		for _, path := range d.resolved {
			if noted[path] {
				continue
			}
			noted[path] = true
			if i := slices.IndexFunc(v.schemas, func(other *Declarations) bool { return !other.fields[path] }); i >= 0 {
				notes = append(notes, fmt.Sprintf("column %q is null in the rows of files that lack it, such as %s: the default "+
					"and the aliases that it has in %s are not applied; `sluice query` with coalesce() can do that",
					path, v.files[v.schemas[i]], v.files[d]))
			}
		}
	}
	return notes
}
