package sink

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// nullName is {value} for null and the empty text. Hive's name begins with _, so readers would skip the file.
const nullName = "null"

// noData is {value} and {input} in the file of a job without rows.
const noData = "empty"

// fromData is final for a pattern with {value} or {input}. dir is the directory of the partition.
func (n naming) fromData(dir string, number, count int) string {
	name := strings.NewReplacer(model.ValuePart, valueName(dir), model.InputPart, inputName(n.input)).
		Replace(n.pattern.Of(number, count, n.uuid))
	if name[0] == '_' || name[0] == '.' { // readers skip such files
		name = fmt.Sprintf("%%%02X%s", name[0], name[1:])
	}
	if n.pattern.HasValue() {
		dir = ""
	}
	return path.Join(dir, name+endingAfter(n.pattern, n.ending))
}

// valueName returns the value in a directory name. It is escaped already, so it has no slash.
func valueName(dir string) string {
	switch _, value, _ := strings.Cut(dir, "="); value {
	case "":
		return noData
	case hive.DefaultPartition:
		return nullName
	case nullName: // the text must not get the file of null
		return "%6Eull"
	default:
		return value
	}
}

// inputName returns the name of a file without its ending, which includes that of a compression.
func inputName(file string) string {
	_, name := path.Split(file)
	name = textfile.TrimEnding(name)
	name = strings.TrimSuffix(name, path.Ext(name))
	if !utf8.ValidString(name) { // manifests are JSON
		name = string(hive.AppendEscaped(nil, []byte(name)))
	}
	return cmp.Or(name, noData)
}

// NamesOf returns a regular expression for the paths that a pattern with {value} or {input} gives the files of a job,
// whatever its rows are. The codec in the name of a Parquet file follows the input, so any codec fits.
func NamesOf(c *model.JobConf) string {
	p := c.Spec.FileName
	name := strings.NewReplacer(`\{value\}`, `[^/]+`, `\{input\}`, `[^/]+`, `\{task\}`, `\d{5,}`, `\{file\}`, `z?\d{3,}`,
		`\{uuid\}`, `[0-9a-f-]{36}`).Replace(regexp.QuoteMeta(string(p)))
	ending := regexp.QuoteMeta(endingAfter(p, endingOf(c)))
	if ending != "" && !c.RecordOutput() {
		codecs := lists.Of(slices.Sorted(maps.Values(fileSuffix)), regexp.QuoteMeta)
		ending = "(" + strings.Join(codecs, "|") + `)\.parquet`
	}
	if !p.HasValue() {
		name = strings.Repeat(`[^/]+=[^/]*/`, len(c.Partitioning.PartitionBy)) + name
	}
	return "^" + name + ending + "$"
}
