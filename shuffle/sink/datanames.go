package sink

import (
	"cmp"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/text/textfile"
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
