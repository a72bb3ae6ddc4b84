package model

import "encoding/json"

// journaledOptions are the options of JobConf.Spec that the journal also contains in the job's configuration.
// Coordinators of the first releases, which can be members of the same cluster, read them there. New options are not
// added here.
type journaledOptions struct {
	MaxFileRows      int64    `json:"max_file_rows,omitempty"`
	BloomFilters     []string `json:"bloom_filters,omitempty"`
	Delta            bool     `json:"delta,omitempty"`
	CompressionLevel int      `json:"compression_level,omitempty"`
	NoFsync          bool     `json:"no_fsync,omitempty"`
	FileName         FileName `json:"file_name,omitempty"`
	Writers          int      `json:"writers,omitempty"`
}

// MarshalJSON writes the configuration as the journal contains it.
func (c JobConf) MarshalJSON() ([]byte, error) {
	type fields JobConf // without this method
	c.Out = TextOfPath(c.Out)
	c.StagingDir = TextOfPath(c.StagingDir)
	return json.Marshal(struct {
		fields
		journaledOptions
	}{fields(c), journaledOptions{
		MaxFileRows: c.Spec.MaxRowsPerFile, BloomFilters: c.Spec.BloomFilter, Delta: c.Spec.Delta,
		CompressionLevel: c.Spec.CompressionLevel, NoFsync: c.Spec.NoFsync, FileName: c.Spec.FileName,
		Writers: c.Spec.WritersPerTask,
	}})
}

// UnmarshalJSON implements json.Unmarshaler; see TextOfPath.
func (c *JobConf) UnmarshalJSON(text []byte) error {
	type fields JobConf
	if err := json.Unmarshal(text, (*fields)(c)); err != nil {
		return err
	}
	return PathsOfText(&c.Out, &c.StagingDir)
}

// SetSpec sets Spec, without the lists and texts that the plan has already applied, which can be long.
// Tasks and publishers get the mode of JobSpec.Basic.
func (c *JobConf) SetSpec(s JobSpec) {
	s = s.Basic()
	s.Input = nil
	s.Select = nil
	s.HiveTypes = nil
	s.Where = ""
	s.Defaulted = nil
	s.terms = nil
	s.Inputs, s.Stages = nil, nil
	c.Spec = s
}
