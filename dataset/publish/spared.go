package publish

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// documentSuffixes are those of documents and pictures, in lower case.
var documentSuffixes = lists.Set(strings.Fields(`.md .rst .tex .pdf .html .doc .docx .odt .rtf .ppt .pptx .odp .xls
	.xlsx .ods .png .jpg .jpeg .gif .svg .webp .bmp .tif .tiff`))

// documentNames have no suffix, like the data files of Hive. They are in lower case.
var documentNames = lists.Set(strings.Fields("readme license notice changelog makefile dockerfile"))

// IsDocument reports whether a file is certain to have no rows: a part of a repository, a document or a picture.
func IsDocument(file string) bool {
	name := strings.ToLower(path.Base(file))
	return RepositoryOf(file) != "" || documentSuffixes[path.Ext(name)] || documentNames[name] ||
		filenames.Of(name, false) == filenames.Document
}

// IsSpared reports whether an overwrite of a whole output leaves a file. It removes only what is known to belong to a
// dataset, because nobody can list all the other things that people keep next to their data.
func IsSpared(file string) bool {
	dir, name := path.Split(file)
	switch {
	case IsDocument(file):
		return true
	case strings.Contains(dir, "="), commit.IsSummary(file), writersPath().MatchString(file):
		return false
	case strings.Contains("/"+dir, "/."): // such as .venv or .dvc; no reader finds rows there
		return true
	}
	name = jobSuffix().ReplaceAllString(name, "")
	isWriters := filenames.Of(name, false) == filenames.Unfinished || checksumName().MatchString(name)
	return !isWriters && !rowsName().MatchString(name) && hasSuffix(name)
}

// SparedIn returns IsSpared, or its form for a table in Glue, whose readers find rows in files with any suffix.
func SparedIn(glue bool) func(file string) bool {
	return func(file string) bool { return IsSpared(file) && (!glue || IsDocument(file) || !isData(file, 1)) }
}

// SparedBy returns the test for the files that an overwrite of a whole output leaves.
func SparedBy(r *layout.Replacement) func(file string) bool {
	if r.Names == "" {
		return SparedIn(r.Registration != nil)
	}
	names := regexp.MustCompile(r.Names) // the plan has made it from quoted text
	listed := byPath(r.Files)
	return func(file string) bool {
		if DescribesOutput(file) {
			return false
		}
		if _, goes := listed[file]; r.OnlyFiles && !goes {
			return true
		}
		return !names.MatchString(file) || strings.Contains("/"+file, "/.") || strings.Contains("/"+file, "/_")
	}
}

// DescribesOutput reports whether a file is about the other files of an output, so that any overwrite outdates it.
func DescribesOutput(file string) bool {
	top, _, isNested := strings.Cut(file, "/")
	ofOutput := !isNested || top == ".." || strings.Contains(top, "=")
	return file == successFile || isDescription(file) || (ofOutput && commit.IsSummary(file))
}

// hasSuffix reports whether a name states a type of file. A compression, a date or a number states none.
func hasSuffix(name string) bool {
	return name[0] == '.' || typeSuffix().MatchString(compressionSuffix().ReplaceAllString(name, ""))
}

// RepositoryOf returns the path of the .git that a file of an output is, or is located in; "" for none.
func RepositoryOf(file string) string {
	const name = ".git"
	if i := strings.Index("/"+file+"/", "/"+name+"/"); i >= 0 {
		return file[:i+len(name)]
	}
	return ""
}

// keepSpared ensures that the spared files among those of an output are there at all times. Those in its own directory
// are linked into the new output. With any other one, such as a repository, the output is not exchanged.
func (l places) keepSpared(now []layout.OldFile, isSpared func(string) bool) error {
	spared := lists.Filter(now, func(f layout.OldFile) bool { return isSpared(f.Path) })
	if len(spared) == 0 {
		return nil
	}
	if whole, err := l.exchanges(); err != nil || !whole {
		return err
	}
	isNested := func(f layout.OldFile) bool { return strings.Contains(f.Path, "/") }
	if len(spared) > maxLinks || slices.ContainsFunc(spared, isNested) {
		return l.publishInPlace()
	}
	if err := l.link(spared); err != nil {
		return errors.Join(notIf(cannotBe, err), l.publishInPlace())
	}
	return nil
}
