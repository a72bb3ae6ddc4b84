package delta

import (
	"fmt"
	"slices"
	"strings"
)

// protocol states what a program must implement to read and to write a table.
type protocol struct {
	Reader         int      `json:"minReaderVersion"`
	Writer         int      `json:"minWriterVersion"`
	ReaderFeatures []string `json:"readerFeatures,omitzero"`
	WriterFeatures []string `json:"writerFeatures,omitzero"`
}

// The versions whose features are listed by name. No later ones exist.
const (
	listingReader = 3
	listingWriter = 7
)

// The features to which the code refers.
const (
	columnMapping     = "columnMapping"
	timestampNtz      = "timestampNtz"
	variantType       = "variantType"
	rowTracking       = "rowTracking"
	inCommitTimestamp = "inCommitTimestamp"
	clustering        = "clustering"
	// checkpointProtection remains when Spark drops another feature. It restricts only the cleaning of the log.
	checkpointProtection = "checkpointProtection"
)

// readerFeatures are the features for readers and writers that Sluice implements. A preview has the same rules as its
// feature.
var readerFeatures = []string{columnMapping, "deletionVectors", timestampNtz, "typeWidening", "typeWidening-preview",
	"v2Checkpoint", "vacuumProtocolCheck", variantType, "variantType-preview", "variantShredding",
	"variantShredding-preview"}

// typeFeatures are features for readers and writers that only permit types, with the names of these types. They have no
// rules for a table without such a field, and the schema of any other table is refused.
var typeFeatures = map[string][]string{
	"geospatial": {"geometry", "geography"}, "geospatial-dev": nil,
	"timestampNanos": {"timestamp_nanos", "timestamp_nanos_ntz"},
}

// featureOfType returns the feature in typeFeatures that permits a type, or "".
func featureOfType(name string) string {
	name, _, _ = strings.Cut(name, "(")
	for feature, types := range typeFeatures {
		if slices.Contains(types, name) {
			return feature
		}
	}
	return ""
}

// writerFeatures are the features only for writers that Sluice implements. Those of the last line restrict new rows:
// see definition.checkNewRows.
var writerFeatures = []string{"appendOnly", "changeDataFeed", "domainMetadata", inCommitTimestamp, rowTracking,
	clustering, checkpointProtection,
	"invariants", "checkConstraints", "generatedColumns", "identityColumns", "allowColumnDefaults"}

// impliedFeatures are the features that each writer version below listingWriter adds to those of the version before.
var impliedFeatures = [listingWriter][]string{
	2: {"appendOnly", "invariants"},
	3: {"checkConstraints"},
	4: {"changeDataFeed", "generatedColumns"},
	5: {columnMapping},
	6: {"identityColumns"},
}

// forReaders returns the features that readers must implement.
func (p *protocol) forReaders() []string {
	if p.Reader == 2 {
		return append([]string{columnMapping}, p.ReaderFeatures...)
	}
	return p.ReaderFeatures
}

// forWriters returns the features that writers must implement.
func (p *protocol) forWriters() []string {
	if p.Writer < listingWriter {
		return append(slices.Concat(impliedFeatures[:p.Writer+1]...), p.WriterFeatures...)
	}
	return p.WriterFeatures
}

func (p *protocol) has(feature string) bool {
	return slices.Contains(p.forWriters(), feature) || slices.Contains(p.forReaders(), feature)
}

// checkReading returns the reason why Sluice must not read the table.
func (p *protocol) checkReading() error {
	if p.Reader > listingReader {
		return fmt.Errorf("it needs readers of version %d, and Sluice implements version %d", p.Reader, listingReader)
	}
	return unknownFeatures("readers", p.forReaders(), readerFeatures)
}

// checkWriting returns the reason why Sluice must not change the table, which it may read.
func (p *protocol) checkWriting() error {
	if p.Writer > listingWriter {
		return fmt.Errorf("it needs writers of version %d, and Sluice implements version %d", p.Writer, listingWriter)
	}
	return unknownFeatures("writers", p.forWriters(), slices.Concat(readerFeatures, writerFeatures))
}

func unknownFeatures(role string, needed, known []string) error {
	unknown := slices.DeleteFunc(slices.Clone(needed), func(f string) bool {
		_, permitsType := typeFeatures[f]
		return permitsType || slices.Contains(known, f)
	})
	if len(unknown) == 0 {
		return nil
	}
	return fmt.Errorf("its protocol requires %s of all %s, which Sluice does not implement", strings.Join(unknown, ", "),
		role)
}

// with returns a protocol that also has a feature for readers and writers. It lists the features that the versions of p
// imply.
func (p *protocol) with(feature string) *protocol {
	return &protocol{Reader: listingReader, Writer: listingWriter,
		ReaderFeatures: append(slices.Clone(p.forReaders()), feature),
		WriterFeatures: append(slices.Clone(p.forWriters()), feature)}
}
