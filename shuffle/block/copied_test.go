package block

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// offer gives an encoder one small file after another, each as a compressed page and as values. It returns how many
// pages the encoder has accepted, and the size of its chunk.
func offer(t *testing.T, files int, value func(file, row int) []byte) (accepted int, size int64) {
	t.Helper()
	const rows = 1000
	leaf := onlyLeaf(schema.NewByteArrayNode("text", parquet.Repetitions.Required, -1))
	e := NewEncoder(leaf, Options{Codec: page.Zstd})
	e.GiveUp()
	var o Open
	err := e.Encode(nil, func(s Session) error {
		for file := range files {
			v := vector.New(leaf)
			for row := range rows {
				v.Append(0, 0, value(file, row))
			}
			small, err := EncodeChunk(leaf, Options{Codec: page.Zstd, DictionaryBytes: -1}, nil, v)
			if err != nil {
				return err
			}
			p := small.Pages[0]
			added, err := s.AppendCopied(&o, &page.Copied{Rows: rows, Codec: small.Codec, Bytes: p.Bytes,
				HeaderLen: p.HeaderLen, BodyBytes: p.Uncompressed - p.HeaderLen})
			if err != nil {
				return err
			}
			if added {
				accepted++
				continue
			}
			r, err := s.Rows(v)
			if err != nil {
				return err
			}
			if err := r.AppendAll(&o); err != nil {
				return err
			}
		}
		c, err := s.Finish(&o)
		size = c.CompressedSize()
		if err != nil {
			return err
		}
		return DecodeChunk(new(page.Decoder), leaf, &c, vector.New(leaf))
	})
	if err != nil {
		t.Fatal(err)
	}
	return accepted, size
}

func randomText(a, b int) []byte {
	return fmt.Appendf(nil, "a text with %016x", rand.New(rand.NewPCG(uint64(a), uint64(b))).Uint64())
}

func TestPagesAreEncodedIfTheCodecFindsRepeatsAcrossThem(t *testing.T) {
	accepted, different := offer(t, 20, randomText)
	if accepted < 15 {
		t.Errorf("%d pages of 20 with different values were accepted", accepted)
	}
	accepted, equal := offer(t, 20, func(_, row int) []byte { return randomText(0, row) })
	if accepted > 0 || equal > different/2 {
		t.Errorf("%d equal pages were accepted; they take %d bytes, and different ones %d", accepted, equal, different)
	}
}

func TestATrialIsRepeatedAfterTheValuesHaveChanged(t *testing.T) {
	accepted, _ := offer(t, 30, func(file, row int) []byte {
		if file < 5 {
			return randomText(0, 0)
		}
		return randomText(file, row)
	})
	if accepted < 10 {
		t.Errorf("%d pages were accepted of 25 with different values", accepted)
	}
}

func TestLeavesWithoutCopyRules(t *testing.T) {
	number := onlyLeaf(schema.NewInt64Node("n", parquet.Repetitions.Optional, -1))
	for name, e := range map[string]*Encoder{
		"a list":    NewEncoder(onlyLeaf(schema.NewInt64Node("n", parquet.Repetitions.Repeated, -1)), Options{}),
		"a boolean": NewEncoder(onlyLeaf(schema.NewBooleanNode("b", parquet.Repetitions.Optional, -1)), Options{}),
		"deltas":    NewEncoder(number, Options{Delta: true}),
		"a level":   NewEncoder(number, Options{Codec: page.Zstd, Level: 2}),
	} {
		if e.CopyRules() != nil {
			t.Errorf("%s: pages can be copied", name)
		}
	}
}
