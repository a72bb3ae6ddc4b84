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
	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/formats"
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
	if n.pattern.HasValue() {
		dir = ""
	}
	return path.Join(dir, visible(name)+endingAfter(n.pattern, n.ending))
}

// kept is final for model.KeptName. The ending changes only with the format, or with the compression of text.
func (n naming) kept(dir string) string {
	name := path.Base(cmp.Or(n.input, noData+".parquet"))
	stem, ending := names.Split(name)
	switch old, _ := formats.Of(name); {
	case n.format == model.FormatParquet && cmp.Or(old, n.format) == n.format:
	case n.format == model.FormatParquet:
		ending = ".parquet"
	case old == n.format && !n.delimits: // .tsv would be wrong for another delimiter
		own := path.Ext(textfile.TrimEnding(name))
		ending = own + endingAfter(model.FileName(model.InputPart+own), n.ending)
	default:
		ending = n.ending
	}
	return path.Join(dir, stem+"."+n.uuid+ending)
}

// visible escapes the first character of a name if readers would skip the file because of it.
func visible(name string) string {
	if name[0] == '_' || name[0] == '.' {
		return fmt.Sprintf("%%%02X%s", name[0], name[1:])
	}
	return name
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
func NamesOf(c *model.JobConf) string { return "^" + anyPart.Replace(pathsOf(c)) + "$" }

// anyPart replaces the parts of a quoted pattern by expressions for all their texts.
var anyPart = strings.NewReplacer(`\{value\}`, `[^/]+`, `\{input\}`, `[^/]+`, `\{task\}`, `\d{5,}`,
	`\{file\}`, `z?\d{3,}`, `\{uuid\}`, `[0-9a-f-]{36}`)

// pathsOf returns a regular expression for the paths of a job's files, in which the parts of the pattern are quoted.
func pathsOf(c *model.JobConf) string {
	p := c.Spec.FileName
	name := regexp.QuoteMeta(string(p))
	ending := regexp.QuoteMeta(endingAfter(p, endingOf(c)))
	if ending != "" && !c.RecordOutput() {
		codecs := lists.Of(slices.Sorted(maps.Values(fileSuffix)), regexp.QuoteMeta)
		ending = "(" + strings.Join(codecs, "|") + `)\.parquet`
	}
	if !p.HasValue() {
		name = strings.Repeat(`[^/]+=[^/]*/`, len(c.Partitioning.PartitionBy)) + name
	}
	return name + ending
}

// NamedAfterInputs returns the test for the paths that a pattern with {input} gives to the rows of some files. The
// input "" is that of a task which reads no file.
func NamedAfterInputs(c *model.JobConf, inputs []string) func(file string) bool {
	return namedAfter(c, model.InputPart, lists.Of(inputs, inputName), unchanged)
}

// NamedLikeInputs is NamedAfterInputs for all files whose names have the same shape as that of one of the inputs.
func NamedLikeInputs(c *model.JobConf, inputs []string, shape func(name string) string) func(file string) bool {
	return namedAfter(c, model.InputPart, lists.Of(inputs, inputName), shape)
}

// NamedAfterValues returns the test for the paths that a pattern with {value} gives to some partitions.
func NamedAfterValues(c *model.JobConf, partitions []string) func(file string) bool {
	return namedAfter(c, model.ValuePart, lists.Of(partitions, valueName), unchanged)
}

func unchanged(name string) string { return name }

// namedAfter returns the test for the paths in which a part of the pattern has the shape of one of some texts. There
// can be a million texts, which no regular expression holds.
func namedAfter(c *model.JobConf, part string, texts []string, shape func(string) string) func(file string) bool {
	if strings.HasPrefix(string(c.Spec.FileName), part) {
		texts = lists.Of(texts, visible)
	}
	known := lists.Set(lists.Of(texts, shape))
	head, tail, _ := strings.Cut(pathsOf(c), regexp.QuoteMeta(part))
	before := regexp.MustCompile("^" + anyPart.Replace(head) + "$")
	after := regexp.MustCompile("^" + anyPart.Replace(tail) + "$")
	return func(file string) bool {
		for from := strings.LastIndex(file, "/") + 1; from < len(file); from++ {
			if !before.MatchString(file[:from]) {
				continue
			}
			for to := from + 1; to <= len(file); to++ {
				if known[shape(file[from:to])] && after.MatchString(file[to:]) {
					return true
				}
			}
		}
		return false
	}
}
