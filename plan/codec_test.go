package plan

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/survey"
)

func TestKeepTakesTheCodecOfTheFiles(t *testing.T) {
	texts := slices.Repeat([]string{strings.Repeat("a long text ", 20)}, 50)
	plain := func(column string) parquet.WriterProperty {
		return parquet.WithCompressionFor(column, compress.Codecs.Uncompressed)
	}
	codec := parquet.WithCompression
	snappy := codec(compress.Codecs.Snappy)
	zstd := codec(compress.Codecs.Zstd)
	brotli := codec(compress.Codecs.Brotli)
	for name, c := range map[string]struct {
		files map[string][]parquet.WriterProperty
		want  string
	}{
		"largest column uncompressed": {map[string][]parquet.WriterProperty{"a.parquet": {snappy, plain("type")}}, "snappy"},
		"all columns uncompressed": {map[string][]parquet.WriterProperty{"a.parquet": {snappy, plain("type"), plain("n")}},
			"none"},
		"only the name has a codec": {map[string][]parquet.WriterProperty{"a.gz.parquet": {snappy, plain("type"),
			plain("n")}}, "gzip"},
		"codec that is not written": {map[string][]parquet.WriterProperty{"a.parquet": {brotli}}, "zstd"},
		"codec of most files": {map[string][]parquet.WriterProperty{
			"a.parquet": {zstd}, "b.parquet": {snappy}, "c.parquet": {zstd, plain("type")},
			"d.parquet": {plain("type"), plain("n")},
		}, "zstd"},
	} {
		t.Run(name, func(t *testing.T) {
			in := t.TempDir()
			for file, opts := range c.files {
				twoColumns(t, filepath.Join(in, file), arrow.PrimitiveTypes.Int64, texts, opts...)
			}
			s, err := look(t, model.JobSpec{Input: []string{in}, Out: in + "-out", N: 1})
			if err != nil {
				t.Fatal(err)
			}
			if got := codecOf(t, s); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// codecOf returns the codec with which the tasks of a survey write.
func codecOf(t *testing.T, s *survey.Survey) string {
	t.Helper()
	j, err := s.Tasks("j", "u", 1, model.ExecutionFused)
	if err != nil {
		t.Fatal(err)
	}
	return j.Conf.Codec
}
