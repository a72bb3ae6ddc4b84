package layout

import "github.com/sluice-engine/sluice/model"

// Neighbours is what a job compares with the files next to its output once more before it commits, because other jobs
// write there without its claim. Package plan/output/neighbours makes and follows it. The journal contains it.
type Neighbours struct {
	// Dir is the output. If that is a single file, Dir is its directory and File its name.
	Dir    string       `json:"dir"`
	File   string       `json:"file,omitempty"`
	Format model.Format `json:"format"`
	// Schema is an encoded Parquet schema with the columns that the job writes. Readers take InPaths from directories.
	Schema  []byte   `json:"schema"`
	InPaths []string `json:"in_paths,omitempty"`
	// AddsColumns states that the job may have columns which the other days lack.
	AddsColumns bool `json:"adds_columns,omitempty"`
	// Accepted are the columns, in lower case, in which the plan has found and accepted a difference.
	Accepted []string `json:"accepted,omitempty"`
	// Followed are the neighbours whose types the plan has preferred then, if their jobs could still withdraw them.
	Followed []string `json:"followed,omitempty"`
	// IsFirst states that no lasting neighbour had one of the columns, so that a job at the same time can choose another
	// type.
	IsFirst bool `json:"is_first,omitempty"`
}
