package ndjson

import (
	"bytes"
	"slices"
)

// Most programs write the same fields in the same order in each line. So the text between two values is known, and one
// comparison replaces the search for a name. Other lines go to block.object.

// maxGap is the length of the longest text between two values.
const maxGap = 32

// gap is the text before a value, or after the last one.
type gap struct {
	text   [maxGap]byte
	used   [maxGap]byte // 0xff for each byte of the text
	length uint32
	mask   uint32 // has a bit for each byte of the text
	takes  uint32 // the kinds of values that may follow; 0 at the end of the line
}

const (
	takesNull = 1 << iota
	takesNumber
	takesString
	takesBool
	takesRaw // the field is the JSON of the value, unless that is null; see node.unparsed
)

// gapsOf returns the gaps of objects that have all fields of root, with the spaces and the line end of an example. It
// returns none if a name is too long or needs escapes.
func gapsOf(root *node, example []byte) (gaps []gap) {
	space, end := "", "}\n"
	if _, value, _ := bytes.Cut(example, []byte(`":`)); bytes.HasPrefix(value, []byte(" ")) {
		space = " "
	}
	if bytes.HasSuffix(example, []byte("\r\n")) {
		end = "}\r\n"
	}
	before := "{"
	for _, n := range root.fields {
		text := before + n.key + space
		if n.key == "" || len(text) > maxGap {
			return []gap{}
		}
		gaps = append(gaps, newGap(text, n.takes()))
		before = "," + space
	}
	return append(gaps, newGap(end, 0))
}

func newGap(text string, takes uint32) gap {
	g := gap{length: uint32(len(text)), mask: 1<<len(text) - 1, takes: takes}
	copy(g.text[:], text)
	copy(g.used[:], bytes.Repeat([]byte{0xff}, len(text)))
	return g
}

// takes returns the kinds of values that block.value accepts for a column.
func (n *node) takes() uint32 {
	if n.unparsed {
		return takesNull | takesNumber | takesString | takesBool | takesRaw
	}
	kinds := uint32(takesNull)
	if !n.refusesStrings {
		kinds |= takesString
	}
	if n.shape != inString || n.takesNumbers() {
		kinds |= takesNumber
	}
	if n.shape == text {
		kinds |= takesBool
	}
	return kinds
}

// uniform appends the next objects that have the gaps, and reports whether there were any.
func (k *block) uniform(owned, rows int) bool {
	if len(k.gaps) == 0 || !k.pause.Over() {
		return false
	}
	k.List = slices.Grow(k.List, k.Width)
	free := k.List[len(k.List):cap(k.List)]
	n, end := uniformLines(free, k.gaps, k.Text, k.Length, owned, min(rows-k.Rows, len(free)/k.Width))
	k.pause.Record(n > 0)
	k.List = k.List[:len(k.List)+n*k.Width]
	k.keepUniformCells(free[:n*k.Width])
	k.Length = end
	k.Rows += n
	k.Lines += n
	return n > 0
}
