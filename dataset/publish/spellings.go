package publish

import (
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// One partition can have several directories, because programs spell and escape values differently: shop=1 and
// shop=1.0, city=New York and city=New%20York. The values that a job writes are known only when its tasks have ended,
// so they are compared with the output here, by the rules of the plan (layout.DirectoryColumn).

// Replaced returns the files that a job removes from the output out; see commit.Replaced. added are its new files.
func Replaced(a commit.StepArgs, out string, added []string) ([]layout.OldFile, error) {
	added = slices.DeleteFunc(slices.Clone(added), IsMarker) // they are in no partition
	if err := checkTypes(a.Directories, out, added); err != nil {
		return nil, err
	}
	written, err := withSpellings(a, out, a.Old, added)
	if err != nil {
		return nil, err
	}
	removed := commit.Replaced(a.Mode, a.Old, written)
	if a.Mode == model.ModeError || a.Mode == model.ModeIgnore { // see Admit
		removed = append(removed, slices.DeleteFunc(slices.Clone(a.Old), func(f layout.OldFile) bool {
			return !isDescription(path.Base(f.Path))
		})...)
	}
	return removed, nil
}

// partition is the directory of a file down to its last partition column.
type partition struct {
	dir    string
	values []string // by column, without escapes; "" is null
}

// partitionsOf returns the partitions of files, without repetitions. Files in other directories are ignored.
func partitionsOf(columns []layout.DirectoryColumn, files []string) []partition {
	var out []partition
	seen := map[string]bool{}
	for _, file := range files {
		names := strings.Split(path.Dir(file), "/")
		if len(names) < len(columns) {
			continue
		}
		p := partition{dir: path.Join(names[:len(columns)]...)}
		if seen[p.dir] {
			continue
		}
		seen[p.dir] = true
		for i, c := range columns {
			if name, value, _, ok := hive.ParseDir(names[i]); ok && strings.EqualFold(name, c.Name) {
				p.values = append(p.values, value)
			}
		}
		if len(p.values) == len(columns) {
			out = append(out, p)
		}
	}
	return out
}

// key is equal for directories that can be the same partition.
func (p partition) key(columns []layout.DirectoryColumn) string {
	var key []byte
	for i, value := range p.values {
		if columns[i].Match != layout.MatchText {
			_, value = hive.Meaning(value)
		}
		key = append(hive.AppendEscaped(key, []byte(value)), '/')
	}
	return string(key)
}

// checkTypes refuses a text that is no value of the type that its partition column has in the output.
func checkTypes(columns []layout.DirectoryColumn, out string, added []string) error {
	for i, c := range columns {
		if c.Type == "" {
			continue
		}
		node, err := hive.Node(c.Name, c.Type)
		if err != nil {
			return err
		}
		for _, p := range partitionsOf(columns, added) {
			if value := p.values[i]; value != "" && !hive.Spells(node, value) {
				return model.Failf(model.ReasonUser,
					"partition column %q is %s in the output %s, and this job has the text %q, which is not how that type "+
						"names a directory: nothing was published; convert the column in the input, make it text with "+
						"--type %s, or choose another --out",
					c.Name, c.Type, out, value, layout.Quote(c.Name+"=string"))
			}
		}
	}
	return nil
}

// withSpellings returns the new files of a job that replaces partitions, followed by the other directories of these
// partitions among the files of the output, each with a slash at its end.
func withSpellings(a commit.StepArgs, out string, files []layout.OldFile, added []string) ([]string, error) {
	columns := a.Directories
	if a.Mode != model.ModeOverwritePartitions || len(columns) == 0 {
		return added, nil
	}
	written := map[string][]partition{}
	for _, p := range partitionsOf(columns, added) {
		key := p.key(columns)
		written[key] = append(written[key], p)
	}
	existing := partitionsOf(columns, pathsOf(files))
	known := valuesOf(columns, partitionsOf(columns, pathsOf(a.Old)))
	added = slices.Clip(added)
	for _, old := range existing {
		alike := written[old.key(columns)]
		if slices.ContainsFunc(alike, func(p partition) bool { return unsureAt(columns, p, old) < 0 }) {
			added = append(added, old.dir+"/")
			continue
		}
		for _, p := range alike {
			if i := unsureAt(columns, p, old); !known[i].distinguishes(p.values[i], old.values[i]) {
				return nil, model.Failf(model.ReasonUser,
					"partition column %q: this job writes %s, and the output %s has %s, which is the same value but another "+
						"text: nothing was published; give the column the type and the spelling of the output, "+
						"or write all rows again with --mode overwrite", columns[i].Name, p.dir, out, old.dir)
			}
		}
	}
	return added, nil
}

// unsureAt returns the first column for which the plan cannot decide whether two directories with the same key are one
// partition; -1 if they are.
func unsureAt(columns []layout.DirectoryColumn, a, b partition) int {
	for i, c := range columns {
		if c.Match == layout.MatchUnsure && a.values[i] != b.values[i] {
			return i
		}
	}
	return -1
}

// values are the texts that a partition column has in an output.
type values map[string]bool

func valuesOf(columns []layout.DirectoryColumn, partitions []partition) []values {
	out := make([]values, len(columns))
	for i := range out {
		out[i] = values{}
		for _, p := range partitions {
			out[i][p.values[i]] = true
		}
	}
	return out
}

// distinguishes reports whether the output has two codes such as 7 and 007, which shows that the column is text.
func (v values) distinguishes(a, b string) bool {
	return v[a] && v[b] && strings.TrimLeft(a, "0") == strings.TrimLeft(b, "0")
}

func pathsOf(files []layout.OldFile) []string {
	paths := make([]string, len(files))
	for i, f := range files {
		paths[i] = f.Path
	}
	return paths
}
