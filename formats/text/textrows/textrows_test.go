package textrows_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// options draws those of both formats. A wild generator also draws options with which many values cannot be written.
func (g *generator) options() formats.Options {
	t := model.TextOptions{CSVNoHeader: g.IntN(2) == 0}
	t.CSVDelimiter = oneOf(g, "", "", "\t", "|", ";", ".", "-", ":", "e", "1")
	t.CSVQuote = oneOf(g, "", "", "'")
	t.CSVEscape = oneOf(g, "", "", `\`)
	t.CSVNull = oneOf(g, nil, nil, []string{"NA", ""}, []string{`\N`})
	if g.wild {
		t.CSVNull = oneOf(g, t.CSVNull, t.CSVNull, []string{}, []string{"0"}, []string{"NaN"}, []string{"true"})
		t.CSVOneLine = g.IntN(5) == 0
		t.DateFormat = oneOf(g, "", "", "%d.%m.%Y", `dd, MM yyyy`)
		t.TimestampFormat = oneOf(g, "", "", "yyyy-MM-dd HH:mm:ss.SSSSSSSSS")
		if g.IntN(8) == 0 {
			t.CSVQuote, t.CSVEscape = "none", ""
		}
	}
	return formats.TextOptions(t)
}

// cellByCell returns the lines that a writer of records makes of some rows.
func cellByCell(f model.Format, lane *arrowlane.Schema, o formats.Options, rows []*vector.Vector) ([]byte, error) {
	rec, err := lane.Assemble(rows, memory.DefaultAllocator)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	var file bytes.Buffer
	w, err := formats.NewWriter(f, &file, lane.Arrow, o, memory.DefaultAllocator)
	if err != nil {
		return nil, err
	}
	header := w.Totals().Bytes
	if err := w.Write(rec); err != nil {
		return nil, err
	}
	_, err = w.Close()
	return file.Bytes()[header:], err
}

func TestColumnsArePrintedAsCellByCell(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	var printed, refused int
	for seed := range uint64(1500) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), wild: seed%3 == 0, kinds: map[schema.Node]kind{}}
		sc := schema.NewSchema(schema.MustGroup(
			schema.NewGroupNode("root", parquet.Repetitions.Required, g.fields(g.IntN(4)), -1)))
		lane, err := arrowlane.NewText(sc, nil)
		if err != nil {
			t.Fatal(err)
		}
		numRows := oneOf(g, 1, 10, 10, 100, 100)
		if seed%100 == 1 {
			numRows = 5000 // several steps
		}
		leaves, o := g.rows(sc, numRows), g.options()
		from := g.IntN(numRows/4 + 1)
		views := make([]*vector.Vector, len(leaves))
		for i, v := range leaves {
			views[i] = new(vector.Vector)
			v.Slice(views[i], from, numRows)
		}
		for _, f := range []model.Format{model.FormatCSV, model.FormatNDJSON} {
			want, wantErr := cellByCell(f, lane, o, views)
			layout, _, err := formats.TextLayout(f, lane, o)
			if err != nil {
				if wantErr == nil {
					t.Fatalf("seed %d, %s: %v", seed, f, err)
				}
				continue
			}
			b := layout.NewBatch()
			for i, v := range leaves {
				b.Set(i, v, int64(v.NumLevels()))
			}
			p := layout.NewPrinter()
			got, ok := p.Append(nil, b, from, numRows)
			if seed%2 == 1 { // the fastest loops need the room of an earlier call
				got, ok = p.Append(got[:0], b, from, numRows)
			}
			switch {
			case wantErr != nil && ok:
				t.Fatalf("seed %d, %s: rows were printed that the writer refuses: %v", seed, f, wantErr)
			case wantErr != nil:
				refused++
			case !ok && !bytes.Contains(want, []byte("\ufeff")):
				t.Fatalf("seed %d, %s: ordinary rows were declined\n%s", seed, f, sc)
			case ok && !bytes.Equal(got, want):
				at := 0
				for at < min(len(got), len(want)) && got[at] == want[at] {
					at++
				}
				at = max(at-40, 0)
				t.Fatalf("seed %d, %s:\n got %.100q\nwant %.100q\n%s", seed, f, got[at:], want[at:], sc)
			default:
				printed++
			}
		}
	}
	if printed < 2000 || refused < 100 {
		t.Errorf("%d batches were printed and %d refused: the generator lacks one of the kinds", printed, refused)
	}
}
