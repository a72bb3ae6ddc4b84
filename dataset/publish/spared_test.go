package publish

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestAnOverwriteRemovesOnlyFilesOfDatasets(t *testing.T) {
	for want, files := range map[bool]string{
		true: `model.pkl model.pkl.gz old.bin notes.txt notes.txt~ config.yaml .env .gitignore weights/0.safetensors
			sales.csv.dvc backup.zip backup.tar.gz backup.7z train.log.1 lake.duckdb Makefile README.md day=1/README.md
			.git/HEAD .dvc/config .venv/lib/data.json lr=0.1.pt`,
		false: `a.parquet A.CSV.GZ a.csv.zip a.parquet.bak old/a.orc a.jsonl.1 a.geoparquet 000000_0 000000_0.gz export
			events.2026-01-30.gz part-00000.txt _SUCCESS _metadata ._SUCCESS.crc a.csv.md5 a.parquet.tmp a.csv._COPYING_
			_temporary/0/a.bin .spark-staging-1/a.bin .part-0.inprogress.1 day=1/model.pkl day=1/ a_$folder$
			../_metadata 000000_0.b5923575-75d4-8c0d-9b5d-bec68bd79677`,
	} {
		for file := range strings.FieldsSeq(files) {
			if IsSpared(file) != want {
				t.Errorf("%s: spared is %v, want %v", file, !want, want)
			}
		}
	}
}

func TestAFileOfAnotherInputIsAConflictOnlyUnderANewName(t *testing.T) {
	a := commit.StepArgs{Replacement: layout.Replacement{Scope: layout.ScopeAll, Spares: true, Names: `^[^/]+\.csv$`,
		OnlyFiles: true}}
	for late, want := range map[string]bool{"monday.csv": false, "tuesday.csv": true} {
		err := CheckLate(a, []layout.OldFile{{Path: late, Size: 1}}, []string{"tuesday.csv"})
		if (err != nil) != want {
			t.Errorf("%s: got %v, want a conflict: %v", late, err, want)
		}
	}
}
