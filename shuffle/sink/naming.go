package sink

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/model"
)

// naming makes the names of an attempt's files.
type naming struct {
	staging string
	attempt model.AttemptID
	uuid    string
	pattern model.FileName
	input   string // see Config.Input
	ending  string // end of the names, with the codec
	format  model.Format
	// delimits reports that the user has chosen the delimiter of CSV files.
	delimits bool
	// numbered reports that the part number is the number of the partition, not the index of the task.
	numbered bool
	first    int // the part number of task 0; see model.JobConf.PartOf
	rule     *model.Partitioning
	table    bool
	plain    bool // see model.TableWriting.PlainNames
	// own is set if the attempt writes its files in place.
	own *ownNames
}

// endingOf returns the end of the names of a job's files.
func endingOf(c *model.JobConf) string {
	if c.RecordOutput() {
		return formats.Ending(c.Format, formats.OptionsOf(c))
	}
	return fileSuffix[c.Codec] + ".parquet"
}

// endingAfter returns what follows a pattern in the names of files. A pattern can contain the extension, so that
// data.parquet is a possible name. Only a partial one can do so for Parquet: the others keep the codec in the name.
func endingAfter(p model.FileName, ending string) string {
	own := filepath.Ext(string(p))
	stated := model.Endings[strings.ToLower(own)]
	switch {
	case own == "" || (!p.IsPartial() && filepath.Ext(ending) == ".parquet"):
		return ending
	case own == filepath.Ext(ending):
		return ""
	case stated != "": // {value}.jsonl needs no second ending of its format
		return strings.TrimPrefix(ending, "."+string(stated))
	case strings.HasPrefix(ending, own+"."): // data.csv becomes data.csv.gz
		return ending[len(own):]
	}
	return ending
}

// fileSuffix is the text that Spark puts before ".parquet" for each codec.
var fileSuffix = map[string]string{
	"none": "", "snappy": ".snappy", "zstd": ".zstd", "gzip": ".gz", "lz4": ".lz4raw",
}

func newNaming(c model.JobConf, attempt model.AttemptID) naming {
	return naming{
		staging: c.StagingDir, attempt: attempt, uuid: c.UUID, pattern: c.Spec.FileName, ending: endingOf(&c),
		format: cmp.Or(c.Format, model.FormatParquet), delimits: c.Spec.CSVOutDelimiter != "", first: c.PartOf(0),
		numbered: c.Partitioning.Numbered() && !c.Partitioning.Joins(), table: c.ToTable != nil,
		plain: c.ToTable != nil && c.ToTable.PlainNames, own: newOwnNames(&c, attempt), rule: &c.Partitioning,
	}
}

// staged returns the path of file number n of the attempt. Names of different attempts differ.
func (n naming) staged(number int64) string {
	return filepath.Join(n.staging, fmt.Sprintf("%s-%d.tmp", n.attempt, number))
}

// manifest returns the path of the attempt's manifest. A bucket for tables accepts a dot only in data files.
func (n naming) manifest() string {
	if n.table {
		return filepath.Join(n.staging, strings.ReplaceAll(n.attempt.String(), ".", "-")+"-manifest")
	}
	return filepath.Join(n.staging, n.attempt.String()+".manifest.tmp")
}

// final returns the path of file number count of a partition, relative to the output directory. It is the same in every
// attempt of a task. For a file that is written in place it is only the model.StagedFile.Slot.
//
// The names of two tasks differ: by the number of the task, or by that of the partition. Tasks that share a numbered
// partition count in different ranges.
func (n naming) final(key model.PartitionKey, count int) string {
	number := n.first + n.attempt.Task.Index
	if n.numbered {
		number = int(n.rule.WithNumber(key).Bucket)
	}
	if n.pattern.FromData() {
		return n.fromData(key.Path, number, count)
	}
	if n.pattern == model.KeptName {
		return n.kept(key.Path)
	}
	dir, section := model.CutSection(key.Path)
	uuid, pattern := n.uuid, n.pattern
	if n.plain {
		dir, pattern = plainDirectory(dir), plainPattern(pattern)
	}
	if n.table && dir != "" {
		// Partitions of a table can share a directory: if its name is shortened, or if the file system ignores case.
		dir, uuid = tableDirectory(dir), fmt.Sprintf("%s-%016x", uuid, xxh3.HashString(key.Path))
	}
	if section != "" {
		uuid += "-" + section
	}
	return model.FileIn(dir, pattern, number, count, uuid) + endingAfter(pattern, n.ending)
}

// Limits of the directory of a table's file, in bytes. File systems take names of 255 bytes, and S3 keys of 1,024.
const (
	maxTableName = 128
	maxTablePath = 512
)

// tableDirectory returns the directory for a partition of a table. No reader takes values from it, so it is shortened
// instead of refusing long values.
func tableDirectory(partition string) string {
	var names []string
	total := 0
	for name := range strings.SplitSeq(partition, "/") {
		name = strings.ToValidUTF8(name[:min(len(name), maxTableName)], "")
		total += len(name) + 1
		if total > maxTablePath {
			break
		}
		names = append(names, name)
	}
	return strings.Join(names, "/")
}
