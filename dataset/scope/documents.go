package scope

import (
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// The endings, and the names without one, of the files that people keep next to a dataset.
var (
	documentEndings = lists.Set(strings.Fields(".md .rst .txt .pdf .html .docx .xlsx .png .jpg .jpeg .svg .json .xml " +
		".yaml .yml .toml .py .ipynb .sql .sh .log .md5 .sha256"))
	documentNames = lists.Set(strings.Fields("readme license licence notice changelog manifest makefile"))
)

// IsDocument reports whether the name of a file is that of a document.
func IsDocument(f parquet.Found) bool {
	name := strings.ToLower(path.Base(f.RelPath))
	return documentEndings[path.Ext(name)] || documentNames[name]
}

// WithoutDocuments leaves out files such as README.md, which would count as damaged Parquet files, and returns their
// RelPath. If no other file can be Parquet, they may be the data, in another format.
func WithoutDocuments(found []parquet.Found) (others []parquet.Found, documents []string) {
	mayHaveParquet := false
	for _, f := range found {
		if IsDocument(f) {
			documents = append(documents, f.RelPath)
		} else if _, otherFormat := formats.Of(f.RelPath); !otherFormat {
			mayHaveParquet = true
		}
	}
	if len(documents) == 0 || !mayHaveParquet {
		return found, nil
	}
	return slices.DeleteFunc(slices.Clone(found), IsDocument), documents
}

// DocumentNotes returns the note about a result of WithoutDocuments.
func DocumentNotes(documents []string) model.Notes {
	if len(documents) == 0 {
		return nil
	}
	return model.Notes{model.CodeFileLeftOut.Note(
		"these files are left unchanged, because their names show that they are not Parquet files: " + model.NameSome(documents))}
}
