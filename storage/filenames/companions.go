package filenames

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// The sinks of Kafka Connect can store the keys and the headers of messages next to their values: x.keys.avro and
// x.headers.avro are the companions of x.avro. They have a row for each message, too, which would be counted twice.

const avroEnding = ".avro"

var companionEndings = []string{".keys" + avroEnding, ".headers" + avroEnding}

// connectName matches the end of a name that a sink makes of the topic, the partition and the first offset.
var connectName = regexp.MustCompile(`\+\d+\+\d+\.avro$`)

// ValuesOf returns the path of the file of values that a file with the name of a companion belongs to. ok is false for
// other names.
func ValuesOf(file string) (values string, ok bool) {
	for _, ending := range companionEndings {
		if stem, found := strings.CutSuffix(file, ending); found {
			return stem + avroEnding, true
		}
	}
	return "", false
}

// MayHaveCompanions reports whether a file can be a file of values.
func MayHaveCompanions(file string) bool { return strings.HasSuffix(file, avroEnding) }

// IsOfConnect reports whether a file of values has a name that a sink of Kafka Connect gives.
func IsOfConnect(values string) bool { return connectName.MatchString(values) }

// NamesCompanion reports whether an input is the path of a companion, or a pattern that ends as its name does.
func NamesCompanion(input, file string) bool {
	name, ending := path.Base(input), path.Ext(strings.TrimSuffix(file, avroEnding))[1:]+avroEnding
	return name == path.Base(file) || (strings.HasSuffix(name, ending) && strings.ContainsAny(name, Wildcards+"{"))
}

// CompanionNote describes the companions that are left out.
func CompanionNote(files []string) string {
	const advice = "to read such files, name them in the input, as with the pattern '**/*.keys.avro'"
	if len(files) == 1 {
		return files[0] + " is left out: by its name, it has the keys or headers of the Kafka messages in another file; " +
			advice
	}
	return fmt.Sprintf("%d files are left out: by its name, each has the keys or headers of the Kafka messages in another file: %s; %s",
		len(files), model.NameSome(files), advice)
}
