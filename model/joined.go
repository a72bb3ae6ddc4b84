package model

// JoinedColumn stands for text columns of a job from CSV to CSV that are neighbours in the output, and whose values the
// job does not need. Tasks carry their fields as one text, with the delimiters and quotes that they had in the input.
// Such a job computes no content hash.
type JoinedColumn struct {
	// Columns are at least two, in the order of the output.
	Columns []string `json:"columns"`
}

// Name returns the name of the column in the schemas of a task. It has a zero byte, so that no column of a file is
// mistaken for it.
func (j JoinedColumn) Name() string { return "\x00fields from " + j.Columns[0] }
