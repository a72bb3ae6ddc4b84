package layout

// DescriptionChange is the description of its output that a job publishes together with its files. The journal contains
// it. A coordinator that ignores it does no harm: the next job reads the files that the description does not cover.
type DescriptionChange struct {
	// Next is the encoded description. The publisher adds the files of the job to those that it covers.
	Next []byte `json:"next"`
	// WithoutRows is published instead if the job writes no row.
	WithoutRows []byte `json:"without_rows"`
	// Base is the digest of the description for which the job was planned; "" if there was none.
	Base string `json:"base,omitempty"`
	// Replaces states that the job keeps no data file of the output, so that Base does not matter.
	Replaces bool `json:"replaces,omitempty"`
	// Optional states that the description has nothing that the footers of the job's files lack.
	Optional bool `json:"optional,omitempty"`
	// Hidden permits hidden files for the description.
	Hidden bool `json:"hidden,omitempty"`
}
