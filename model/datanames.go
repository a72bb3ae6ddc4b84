package model

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// The parts of a FileName that come from the data.
const (
	ValuePart = "{value}"
	InputPart = "{input}"
)

// KeptName is the pattern of a task whose input file becomes one file with the same name. Until the old file is gone,
// the new one has a dot and the UUID before its ending. Users cannot give this pattern.
const KeptName FileName = "{name}.{uuid}"

// NamedFileBytes is the target size of files that are named after a value or an input alone, so that a second one would
// have no name. It can be multiplied by a number of partitions.
const NamedFileBytes = 1 << 40

// NamesAfterInput reports whether each task reads one file, after which it names its own.
func (p FileName) NamesAfterInput() bool { return p.HasInput() || p == KeptName }

// HasValue reports whether each value of the partition column gets files in place of a directory.
func (p FileName) HasValue() bool { return strings.Contains(string(p), ValuePart) }

// HasInput reports whether each input file gets its own output files.
func (p FileName) HasInput() bool { return strings.Contains(string(p), InputPart) }

// FromData reports whether the pattern has {value} or {input}.
func (p FileName) FromData() bool { return p.HasValue() || p.HasInput() }

// stated returns what the end of a pattern such as {value}.csv.gz states: ".csv", csv and gzip. Each may be empty.
func (p FileName) stated() (ending string, format Format, compression string) {
	name := strings.ToLower(string(p))
	compression = map[string]string{".gz": "gzip", ".zst": "zstd"}[path.Ext(name)]
	if compression != "" {
		name = strings.TrimSuffix(name, path.Ext(name))
	}
	ending = path.Ext(name)
	if ending == ".parquet" {
		return ending, FormatParquet, compression
	}
	return ending, Endings[ending], compression
}

// normalizeDataNames sets the options that {value} and {input} imply.
func (s *JobSpec) normalizeDataNames() {
	if s.FileName.HasValue() && len(s.PartitionBy) > 0 {
		s.WritePartitionColumns = true
	}
	if s.FileName.HasInput() && !s.movesRows() {
		s.NoShuffle = true
	}
}

// movesRows reports whether an option brings the rows of different input files together.
func (s *JobSpec) movesRows() bool {
	return s.N > 0 || s.ShuffleRows != "" || len(s.By)+len(s.RangeBy)+len(s.ClusterBy) > 0
}

// problemOfDataNames returns why the job cannot have {value} or {input} in its pattern; "" if it can, or has neither.
func (s *JobSpec) problemOfDataNames() string {
	p := s.FileName
	store, _, _ := SplitURL(s.Out)
	changesDataset := s.New || s.AppendsOnce() || s.Upserts() || s.Mode == ModeCompact ||
		s.Mode == ModeOverwritePartitions
	_, format, compression := p.stated()
	switch {
	case !p.FromData():
	case store != "" || s.NamesOutTable() || s.SparkTable != "" || changesDataset:
		return "{value} and {input} are for a job that fills or overwrites a plain directory, " +
			"and not for a bucket, a table or a dataset that jobs change"
	case p.HasValue() && len(s.PartitionBy) != 1:
		return "{value} needs exactly one column in --partition-by"
	case p.HasValue() && p.HasInput() && s.Mode == ModeOverwrite:
		return "a name does not show where {value} ends and {input} begins, so an overwrite could remove the file of " +
			"another input: leave {value} out, so that each value gets a directory"
	case p.HasInput() && (len(s.Stages) > 0 || slices.Contains(s.Input, "-")):
		return "{input} is the name of an input file, and the rows of a query, a command or standard input have none"
	case p.HasInput() && s.movesRows():
		return "{input} keeps the rows of each input file together: " +
			"remove -n, --by, --range-by, --cluster-by and --shuffle-rows"
	case format != "" && format != s.Format:
		return fmt.Sprintf("its ending means %s, but the job writes %s: change one of them", format, s.Format)
	case compression != "" && (compression != s.Compression || (s.Format != FormatCSV && s.Format != FormatNDJSON)):
		return fmt.Sprintf("its ending means text that is compressed with %s, which the job does not write: "+
			"change one of them", compression)
	}
	return ""
}
