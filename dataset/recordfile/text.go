package recordfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/csv"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// NewInput returns the options with which a job takes a sample of files, and reads them. known are columns of other
// data. They show whether a file has a header, and whether its rows are in a list.
//
// The spaces around the names in headers are kept if a known name has some, because earlier versions never removed
// them.
func NewInput(f model.Format, text model.TextOptions, known []string) Input {
	if text.CSVTrim == "" && slices.ContainsFunc(known, func(n string) bool { return strings.TrimSpace(n) != n }) {
		text.CSVTrim = csv.TrimNone
	}
	in := Input{Format: f, Options: formats.TextOptions(text)}
	in.Options.NDJSON.FindRows = true
	in.Options.NDJSON.Known = known
	in.Options.CSV.Known = known
	return in
}

// TextKinds returns the kinds of the columns of a schema, which may be nil.
func TextKinds(sc *schema.Schema) (map[string]textinfer.Kind, error) {
	kinds := map[string]textinfer.Kind{}
	if sc == nil {
		return kinds, nil
	}
	lane, err := arrowlane.New(sc)
	if err != nil {
		return nil, err
	}
	for _, f := range lane.Arrow.Fields() {
		kinds[f.Name] = textinfer.KindOf(f.Type)
	}
	return kinds, nil
}

// ZoneName returns the name of a directory in model.KnownForm.Zones. The directory has no symbolic links in its path.
func ZoneName(dir string) string { return fmt.Sprintf("%08x", uint32(xxh3.HashString(dir))) }
