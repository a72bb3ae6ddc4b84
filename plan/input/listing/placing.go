package listing

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// Placing records how the paths of files were divided. A directory is a column if it is in a file's RelPath.
type Placing struct {
	// Unused are the name=value directories at the end of an input's path that are not columns.
	Unused []string
	// UnusedParent is the directory that contains the first of Unused.
	UnusedParent string
	// FileColumns reports that RelPath has directories that do not exist. They carry the values of placeholders and of
	// --file-name-column.
	FileColumns bool
}

// Place makes a listing of files: it gives a copy of each the RelPath that determines which columns its path makes.
func Place(job *compiled.Job, found []parquet.Found) (Listing, error) {
	return placeFor(job, found, job.Out)
}

// placeFor is Place for the directory of an output, or "".
func placeFor(job *compiled.Job, found []parquet.Found, outDir string) (l Listing, err error) {
	l.Files = slices.Clone(found)
	if l.Placing, err = placeDirectories(job, l.Files, outDir); err != nil {
		return l, err
	}
	l.Placing.FileColumns, err = addFileColumns(job, l.Files)
	return l, err
}

// placeDirectories selects the directories that are columns. If the job has a base, RelPath begins there. Otherwise
// name=value directories at the end of an input's own path are columns if several inputs are given, as when a shell
// expands day=2024-05-*: then they distinguish the rows. A single input is one partition, and a directory that the
// output's path contains too needs no column.
func placeDirectories(job *compiled.Job, found []parquet.Found, outDir string) (Placing, error) {
	var p Placing
	if job.Base != "" {
		return p, placeBelow(strings.TrimSuffix(job.Base, "/"), found)
	}
	parts, roots := make([]string, len(found)), make([]string, len(found))
	firstNames := ""
	sameNames := true
	for i := range found {
		root := strings.TrimSuffix(strings.TrimSuffix(found[i].Path, found[i].RelPath), "/")
		if i > 0 && root == strings.TrimSuffix(path.Join(roots[i-1], parts[i-1]), "/") {
			roots[i], parts[i] = roots[i-1], parts[i-1]
			continue
		}
		roots[i], parts[i] = cutColumns(root)
		names := strings.Join(hive.Names(parts[i]+"/"), "/")
		if i == 0 {
			firstNames = names
		}
		sameNames = sameNames && names == firstNames
	}
	areColumns := len(job.Input) > 1 && (sameNames || job.MergeSchema)
	for i := range found {
		left := withoutParts(parts[i], outDir)
		switch {
		case left == "":
		case areColumns:
			found[i].RelPath = left + "/" + found[i].RelPath
		case !slices.Contains(p.Unused, left):
			p.Unused = append(p.Unused, left)
			p.UnusedParent = cmp.Or(p.UnusedParent, roots[i])
		}
	}
	return p, nil
}

func placeBelow(base string, found []parquet.Found) error {
	for i := range found {
		rel, ok := strings.CutPrefix(found[i].Path, base+"/")
		if !ok {
			return model.Failf(model.ReasonUser, "base: input file %s is not below %s", found[i].Path, base)
		}
		found[i].RelPath = rel
	}
	return nil
}

// cutColumns divides a path into the root and the name=value directories at its end.
func cutColumns(dir string) (root, columns string) {
	root = dir
	for {
		i := strings.LastIndexByte(root, '/')
		if _, _, _, ok := hive.ParseDir(root[i+1:]); i < 0 || !ok {
			return root, strings.TrimPrefix(strings.TrimPrefix(dir, root), "/")
		}
		root = root[:i]
	}
}

// withoutParts returns the name=value directories that the path of the output does not contain.
func withoutParts(columns, out string) string {
	if columns == "" {
		return ""
	}
	inOut := strings.Split(out, "/")
	left := slices.DeleteFunc(strings.Split(columns, "/"), func(part string) bool { return slices.Contains(inOut, part) })
	return strings.Join(left, "/")
}

// addFileColumns adds the columns that the paths of files make: the placeholders of the inputs, and the path itself.
// Each becomes a directory column=value in RelPath, so that all later steps treat it as the column of a directory.
// added reports whether there is such a column.
func addFileColumns(job *compiled.Job, found []parquet.Found) (added bool, err error) {
	templates := hive.TemplatesOf(job.Input)
	column := job.FileNameColumn
	if len(templates) == 0 && column == "" {
		return false, nil
	}
	for i := range found {
		f := &found[i]
		rel := templates.Apply(f.Path, f.RelPath)
		if column != "" {
			if _, _, taken := hive.Value(rel, column); taken {
				return false, model.Failf(model.ReasonUser,
					"file_name_column: the path of %s makes a column %q already: choose another name", f.Path, column)
			}
			rel = hive.With(rel, column, f.Path)
		}
		added = added || rel != f.RelPath
		f.RelPath = rel
	}
	return added, nil
}
