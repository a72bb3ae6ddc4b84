package losers

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

// OfKeys returns an error of reading a file of keys, which may be nil, as a delete reports it: without the values,
// because journals, histories and logs store it, and without advice that does not apply. columns are those of the
// dataset.
func OfKeys(err error, columns []string) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	f := model.AsFailure(err, model.ReasonIO)
	if bad, ok := errors.AsType[*record.BadRecord](err); ok && bad.Column != "" && !slices.Contains(columns, bad.Column) {
		f.Values = f.Values.With(model.Values(strconv.Quote(bad.Column))) // the name of a field of JSON can be a key
	}
	f.Message, f.Values, f.Type = withoutOptionsOfWriters(f.Values.Hide(f.Message)), "", ""
	return f
}

// withoutOptionsOfWriters ends a message before the first clause with an option that a delete lacks. A delete reads all
// keys with the types of the dataset, and skips none.
func withoutOptionsOfWriters(message string) string {
	for _, option := range []string{"--type", "--schema", "--merge-schema", "--exclude", "--on-bad-"} {
		if before, _, ok := strings.Cut(message, " "+option); ok && strings.ContainsAny(before, ";:,") {
			message = before[:strings.LastIndexAny(before, ";:,")]
		}
	}
	return message
}
