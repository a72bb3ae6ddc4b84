package plan

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// TestPeriodsBecomeTexts checks that periods of pandas are texts in text files and in the names of directories, and
// keep their type in other files.
func TestPeriodsBecomeTexts(t *testing.T) {
	quarter := periodField("quarter", "Q-DEC")
	within := nullable("within", arrow.StructOf(quarter))
	id := nullable("id", arrow.PrimitiveTypes.Int64)
	byQuarter := model.JobSpec{PartitionBy: []string{"quarter"}}
	for _, c := range []struct {
		name  string
		field arrow.Field
		value string
		spec  model.JobSpec
		texts bool   // the tasks write texts
		want  string // a part of the error
	}{
		{"csv", quarter, "216", model.JobSpec{Format: model.FormatCSV}, true, ""},
		{"ndjson", quarter, "216", model.JobSpec{Format: model.FormatNDJSON}, true, ""},
		{"within a struct", within, `{"quarter": 216}`, model.JobSpec{Format: model.FormatNDJSON}, true, ""},
		{"left out", quarter, "216", model.JobSpec{Format: model.FormatCSV, Select: []string{"id"}}, false, ""},
		{"parquet", quarter, "216", model.JobSpec{}, false, ""},
		{"arrow", quarter, "216", model.JobSpec{Format: model.FormatArrow}, false, ""},
		{"directories", quarter, "216", byQuarter, true, ""},
		{"unknown in text", periodField("quarter", "X"), "216", model.JobSpec{Format: model.FormatCSV}, false,
			`column "quarter" has periods of the frequency "X", which have no known text`},
		{"unknown in directories", periodField("quarter", "X"), "216", byQuarter, false,
			`column "quarter" has periods of the frequency "X"`},
	} {
		for _, input := range []string{"parquet", "arrow"} {
			t.Run(c.name+" from "+input, func(t *testing.T) {
				in := t.TempDir()
				fields := []arrow.Field{id, c.field}
				rows := `[{"id": 1, "` + c.field.Name + `": ` + c.value + `}]`
				if input == "parquet" {
					writeRows(t, filepath.Join(in, "a.parquet"), rows, pqarrow.NewArrowWriterProperties(pqarrow.WithStoreSchema()),
						fields)
				} else {
					arrowFile(t, filepath.Join(in, "a.arrow"), rows, true, fields)
				}
				spec := c.spec
				spec.Input, spec.Out = []string{in}, filepath.Join(t.TempDir(), "out")
				spec.NoShuffle = len(spec.PartitionBy) == 0
				j, err := planned(t, spec)
				if (err != nil) != (c.want != "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
					t.Fatalf("got %v, want %q", err, c.want)
				}
				inFiles := j.Conf.RecordOutput() && j.Conf.Format != model.FormatArrow &&
					strings.Contains(string(j.Conf.InputSchema), "quarter") &&
					strings.Contains(string(j.Conf.ArrowSchema), "Q-DEC")
				if got := inFiles || len(j.Conf.Partitioning.Periods) > 0; got != c.texts {
					t.Errorf("the tasks write texts: %t, want %t", got, c.texts)
				}
			})
		}
	}
}

// TestOutputsWithNumbersKeepThem adds periods to a data set that has numbers for them, as the first releases wrote.
func TestOutputsWithNumbersKeepThem(t *testing.T) {
	in := t.TempDir()
	id := nullable("id", arrow.PrimitiveTypes.Int64)
	writeRows(t, filepath.Join(in, "a.parquet"), `[{"id": 1, "year": 54}]`,
		pqarrow.NewArrowWriterProperties(pqarrow.WithStoreSchema()), []arrow.Field{id, periodField("year", "Y-DEC")})
	for dir, texts := range map[string]bool{"year=53": false, "year=2023": true, "year=" + hive.DefaultPartition: true} {
		out := t.TempDir()
		if err := os.Mkdir(filepath.Join(out, dir), 0o777); err != nil {
			t.Fatal(err)
		}
		writeRows(t, filepath.Join(out, dir, "a.parquet"), `[{"id": 1}]`, pqarrow.DefaultWriterProps(), []arrow.Field{id})
		j, err := planned(t,
			model.JobSpec{Input: []string{in}, Out: out, PartitionBy: []string{"year"}, Mode: model.ModeAppend})
		if err != nil {
			t.Fatal(err)
		}
		noted := strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "such as 53 for 2023")
		if got := len(j.Conf.Partitioning.Periods) > 0; got != texts || noted == texts {
			t.Errorf("%s: the new directories have texts: %t, want %t; the notes are %q", dir, got, texts, j.Notes)
		}
	}
}

func planned(t *testing.T, spec model.JobSpec) (layout.Job, error) {
	t.Helper()
	s, err := look(t, spec)
	if err != nil {
		return layout.Job{}, err
	}
	return s.Tasks("j", "u", 1, model.ExecutionFused)
}

func periodField(name, frequency string) arrow.Field {
	f := nullable(name, arrow.PrimitiveTypes.Int64)
	f.Metadata = arrow.NewMetadata([]string{ipc.ExtensionTypeKeyName, ipc.ExtensionMetadataKeyName},
		[]string{"pandas.period", `{"freq": "` + frequency + `"}`})
	return f
}

// TestDurationsInTextHaveANote checks the note on numbers whose unit a text file does not contain.
func TestDurationsInTextHaveANote(t *testing.T) {
	in := t.TempDir()
	durationFile(t, filepath.Join(in, "a.parquet"))
	for format, want := range map[model.Format]bool{model.FormatCSV: true, model.FormatNDJSON: true,
		model.FormatParquet: false, model.FormatArrow: false} {
		s, err := look(t, model.JobSpec{Input: []string{in}, Out: filepath.Join(t.TempDir(), "out"), NoShuffle: true,
			Format: format})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Contains(strings.Join(s.Notes.Lines(), "\n"), `column "wait" is a duration in milliseconds`)
		if got != want {
			t.Errorf("%s: the notes are %q", format, s.Notes)
		}
	}
}

// durationFile writes a column of durations as pyarrow does: numbers, and the type in the metadata.
func durationFile(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := pqarrow.NewFileWriter(arrow.NewSchema([]arrow.Field{nullable("wait", arrow.PrimitiveTypes.Int64)}, nil), f,
		nil, pqarrow.DefaultWriterProps())
	if err != nil {
		t.Fatal(err)
	}
	for _, kv := range filemeta.OfArrow([]arrow.Field{nullable("wait", arrow.FixedWidthTypes.Duration_ms)},
		[]string{"wait"}) {
		if err := w.AppendKeyValueMetadata(kv.Key, *kv.Value); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}
