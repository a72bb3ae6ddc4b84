package avro

import (
	"fmt"
	"slices"
	"strings"

	library "github.com/twmb/avro"

	"github.com/sluice-engine/sluice/model"
)

// Declarations are the parts of a schema that its columns do not show, and that Avro's own readers use to read one
// version of the schema as another. They do not change.
type Declarations struct {
	branches []branch
	fields   map[string]bool // the paths of all fields of records
	// resolved are the paths of the fields with aliases, or with a default other than null.
	resolved []string
}

// branch is a field of the structure of a union.
type branch struct {
	path string
	// kind is equal for the types that Avro matches: the name of a named type without its namespace, or else the type.
	kind string
}

func (d *Declarations) addField(path string, f *library.SchemaField) {
	d.fields[path] = true
	if f.Default != nil || len(f.Aliases) > 0 {
		d.resolved = append(d.resolved, path)
	}
}

func (d *Declarations) addBranch(path string, t *library.SchemaNode) {
	kind := t.Type
	switch {
	case t.Name != "":
		namespace, full := nameOf(t)
		kind = strings.TrimPrefix(full, namespace+".")
	case kind == "int" || kind == "long":
		kind = "an integer"
	case kind == "float" || kind == "double":
		kind = "a floating point number"
	}
	d.branches = append(d.branches, branch{path, kind})
}

// Versions compares the schemas of the files of one input. The zero value has no files.
type Versions struct {
	files    map[*Declarations]string // the first file with each schema
	schemas  []*Declarations
	branches map[string]firstBranch // by path
}

type firstBranch struct{ kind, file string }

// Add adds the schema of a file. The error is a *model.Failure: the fields of a union are joined by their positions,
// and one of them has another branch in an earlier file.
func (v *Versions) Add(file string, d *Declarations) error {
	if _, seen := v.files[d]; seen {
		return nil
	}
	if v.files == nil {
		v.files = map[*Declarations]string{}
		v.branches = map[string]firstBranch{}
	}
	v.files[d] = file
	v.schemas = append(v.schemas, d)
	for _, b := range d.branches {
		first, seen := v.branches[b.path]
		if !seen {
			v.branches[b.path] = firstBranch{b.kind, file}
		} else if first.kind != b.kind {
			return model.Failf(model.ReasonInput, "column %q is %s in %s, but %s in %s: the branches of their unions have "+
				"another order; write the files of each schema to an output of its own",
				b.path, first.kind, first.file, b.kind, file)
		}
	}
	return nil
}

// Notes returns a line for each field that some files lack, and for which Avro's own readers would use its default
// or an alias.
func (v *Versions) Notes() []string {
	var notes []string
	noted := map[string]bool{}
	for _, d := range v.schemas {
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
