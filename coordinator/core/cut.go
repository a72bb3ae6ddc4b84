package core

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// partBytes is the space for parts in an entry; the rest is for the entry's own fields.
const partBytes = MaxEntryBytes - 64<<10

// Upper bounds of the size of a value as JSON: its field names and its longest numbers. Strings are counted separately.
const (
	chunkJSON  = 256
	splitJSON  = 160
	oldJSON    = 144
	rangeJSON  = 320
	keyJSON    = 64
	numberJSON = 21
	hostJSON   = 3
	maskJSON   = 160

	// Upper bounds of the size of a bucket, and of a hot value without its path, in the form of packSizes.
	bucketPacked = 5 + 10 + 10
	valuePacked  = 5 + 5 + 10 + 10
)

// textJSON returns an upper bound of the encoded size of a text: a byte takes at most six, as \u00XX.
func textJSON(s string) int { return 6*len(s) + 2 }

// truncate shortens a text to at most n bytes, at a character boundary.
func truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}
	const mark = "…"
	n -= len(mark)
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return strings.Clone(s[:n]) + mark
}

// specBytes returns an upper bound of the size of a spec as JSON.
func specBytes(s model.JobSpec) int {
	itemBytes := func(text string) int { return textJSON(text) + 1 }
	n := 1024 + textJSON(s.Name) + textJSON(s.Key) + textJSON(s.Out) + textJSON(s.Pool)
	n += textJSON(s.Catalog) + textJSON(s.OutTable) + textJSON(s.AsOf) + textJSON(s.ExpireSnapshots)
	n += textJSON(s.WriterTimeZone) + textJSON(s.Matching)
	for _, in := range s.Inputs {
		n += lists.Sum(in, itemBytes)
	}
	for _, st := range s.Stages {
		n += 256 + textJSON(st.SQL) + textJSON(st.Exec)
	}
	for _, o := range append(s.ColumnOptions(), model.ColumnOption{Columns: s.Input}) {
		n += lists.Sum(o.Columns, itemBytes)
	}
	return n
}

// divideBySize divides a list into sublists with a total size of at most partBytes each. A larger item is alone in its
// list.
func divideBySize[T any](items []T, size func(T) int) [][]T {
	var out [][]T
	from, sum := 0, 0
	for i, it := range items {
		n := size(it)
		if i > from && sum+n > partBytes {
			out = append(out, items[from:i])
			from, sum = i, 0
		}
		sum += n
	}
	if from < len(items) {
		out = append(out, items[from:])
	}
	return out
}

// dividePlan divides the long parts of a plan into entries.
func dividePlan(job model.JobID, p layout.Job) ([]PlanPart, error) {
	if err := checkSchema(&p.Conf); err != nil {
		return nil, err
	}
	var parts []PlanPart
	var splits []model.Split
	for _, s := range p.Splits {
		if len(s.Chunks) == 0 {
			splits = append(splits, s)
		}
		for i, chunks := range divideBySize(s.Chunks, maskedChunkBytes) {
			piece := model.Split{Index: s.Index, Chunks: chunks}
			if i == 0 {
				piece.Rows, piece.Bytes = s.Rows, s.Bytes
				piece.Slice, piece.SliceRows = s.Slice, s.SliceRows
				piece.Before = s.Before
			}
			splits = append(splits, piece)
		}
		for _, ch := range s.Chunks {
			if chunkBytes(ch) > partBytes {
				return nil, model.Failf(model.ReasonUser,
					"%s: a split of it has %d row groups, too many for one task: choose a smaller --split-size", ch.Path,
					len(ch.RowGroups))
			}
		}
	}
	for _, list := range divideBySize(splits, splitBytes) {
		parts = append(parts, PlanPart{Splits: list})
	}
	for _, list := range divideBySize(p.Replacement.Files, oldBytes) {
		parts = append(parts, PlanPart{Old: list})
	}
	for _, list := range divideBySize(p.Replacement.Watched, oldBytes) {
		parts = append(parts, PlanPart{Watched: list})
	}
	const schemaBytes = partBytes / 4 * 3 // base64
	for b := p.Conf.InputSchema; len(b) > 0; {
		n := min(len(b), schemaBytes)
		parts, b = append(parts, PlanPart{Schema: b[:n]}), b[n:]
	}
	if len(parts) > 1 && planBytes(p) <= partBytes { // the usual case: the whole plan fits into one entry
		parts = []PlanPart{{Splits: splits, Old: p.Replacement.Files, Watched: p.Replacement.Watched,
			Schema: p.Conf.InputSchema}}
	}
	for i := range parts {
		parts[i].Job, parts[i].Seq = job, i
	}
	return parts, nil
}

func planBytes(p layout.Job) int {
	n := len(p.Conf.InputSchema)/3*4 + 4
	for _, s := range p.Splits {
		n += splitBytes(s)
	}
	for _, o := range p.Replacement.Files {
		n += oldBytes(o)
	}
	for _, o := range p.Replacement.Watched {
		n += oldBytes(o)
	}
	return n
}

func oldBytes(o layout.OldFile) int { return oldJSON + textJSON(o.Path) + textJSON(o.ETag) }

func chunkBytes(c model.SplitChunk) int {
	n := chunkJSON + textJSON(c.Path) + textJSON(c.RelPath) + textJSON(c.ETag) + numberJSON*len(c.RowGroups)
	for _, h := range c.Hosts {
		n += hostJSON + textJSON(h)
	}
	for _, name := range c.FromPath {
		n += hostJSON + textJSON(name)
	}
	if c.Table != nil {
		text, _ := json.Marshal(c.Table) // all its types can be encoded
		n += keyJSON + len(text)
	}
	return n
}

// maskedChunkBytes is chunkBytes with the masks. They do not count toward the limit of a chunk, because a file that is
// written again cannot be divided. Encode stores an entry in parts if they make it too large.
func maskedChunkBytes(c model.SplitChunk) int { return chunkBytes(c) + maskJSON*len(c.Masks) }

func splitBytes(s model.Split) int {
	n := splitJSON + keyJSON*len(s.Before)
	if s.SliceRows > 0 {
		n += keyJSON
	}
	for _, c := range s.Chunks {
		n += maskedChunkBytes(c)
	}
	return n
}

// divideRanges divides the ranges of a reduce stage into entries.
func divideRanges(stage model.StageID, ranges []model.ReduceRange) []ReducePart {
	var parts []ReducePart
	for i, list := range divideBySize(ranges, rangeBytes) {
		parts = append(parts, ReducePart{Stage: stage, Seq: i, Ranges: list})
	}
	return parts
}

func rangeBytes(r model.ReduceRange) int {
	n := rangeJSON
	if r.ByKeys() {
		n += keyJSON + 2*numberJSON + base64JSON(len(r.From)+len(r.To))
	}
	if r.Only != nil {
		n += keyJSON + textJSON(r.Only.Path)
	}
	for _, k := range r.Except {
		n += keyJSON + textJSON(k.Path)
	}
	return n
}

// divideSizes packs a map output's sizes. They are divided into separate entries if they do not fit into the entry of
// the output.
func divideSizes(o model.MapOutput) (packed []byte, parts []SizesPart) {
	packed = packSizes(o.Buckets, o.Hot)
	if base64JSON(len(packed)) <= partBytes/2 {
		return packed, nil
	}
	for _, list := range divideBySize(o.Buckets, func(model.BucketSize) int { return base64JSON(bucketPacked) }) {
		parts = append(parts, SizesPart{Packed: packSizes(list, nil)})
	}
	valueBytes := func(v model.ValueSize) int { return base64JSON(valuePacked + len(v.Key.Path)) }
	for _, list := range divideBySize(o.Hot, valueBytes) {
		parts = append(parts, SizesPart{Packed: packSizes(nil, list)})
	}
	for i := range parts {
		parts[i].Attempt, parts[i].Seq = o.Attempt, i
	}
	return nil, parts
}

// base64JSON returns an upper bound of the encoded size of bytes.
func base64JSON(n int) int { return n/3*4 + 6 }

// checkSeq checks that a part continues the preceding one; Seq 0 starts a new list.
func checkSeq(what string, have *int, seq int) error {
	if seq == 0 {
		*have = 0
	}
	if seq != *have {
		return fmt.Errorf("part %d of %s follows part %d", seq, what, *have-1)
	}
	*have++
	return nil
}
