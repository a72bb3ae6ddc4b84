package losers

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// UnitsOf returns the row groups or ranges of a file that tasks read.
func UnitsOf(f *layout.File) (units []int) {
	for i, g := range f.RowGroups {
		if g.Rows > 0 {
			units = append(units, i)
		}
	}
	return units
}

// ChunksOf returns a chunk for each file with rows.
func ChunksOf(files []layout.File) (chunks []model.SplitChunk) {
	for i := range files {
		if units := UnitsOf(&files[i]); len(units) > 0 {
			chunks = append(chunks, files[i].Chunk(units))
		}
	}
	return chunks
}

// Count returns the rows of a chunk, and the number of those that lose.
func (c *Chunk) Count() (rows, lost int64) {
	for _, u := range c.Units {
		rows += u.Rows
		lost += u.NumLost()
	}
	return rows, lost
}

// NumLost returns the number of rows that lose.
func (u Unit) NumLost() int64 {
	if u.Lost == nil {
		return 0
	}
	return int64(u.Lost.GetCardinality())
}

// BitmapBytes returns the size of all bitmaps when they are serialized.
func (r *Result) BitmapBytes() (n int) {
	for _, chunks := range [][]Chunk{r.New, r.Stored} {
		for _, c := range chunks {
			for _, u := range c.Units {
				if u.Lost != nil {
					n += int(u.Lost.GetSerializedSizeInBytes())
				}
			}
		}
	}
	return n
}
