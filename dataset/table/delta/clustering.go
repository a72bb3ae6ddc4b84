package delta

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
)

// A writer need not cluster the rows that it adds to a clustered table, but their files must have statistics for all
// clustering columns (PROTOCOL.md, "Writer Requirements for Clustered Table"). A compaction clusters only the
// files without a provider, and names none itself, so the next OPTIMIZE may cluster them. Sluice does not overwrite
// such a table, because the new files would not be clustered. Deletes and upserts keep the order of the rows that stay.

// clusteringDomain names the clustering columns.
const clusteringDomain = "delta.clustering"

// clusteredBy returns the configuration of clusteringDomain, or "".
func (s *state) clusteredBy() string { return orZero(s.domains[clusteringDomain]).Configuration }

// clusteringFields returns the clustering columns, which are leaves of d.fields.
func (d *definition) clusteringFields() (fields []*table.Field, err error) {
	if d.clusteredBy == "" || !d.protocol.has(clustering) {
		return nil, nil
	}
	var config struct {
		Columns []json.RawMessage `json:"clusteringColumns"`
	}
	if err := json.Unmarshal([]byte(d.clusteredBy), &config); err != nil {
		return nil, fmt.Errorf("the domain %s in its log is damaged: %w", clusteringDomain, err)
	}
	for _, column := range config.Columns {
		// Spark writes a list of physical names, and the example in the protocol has one name.
		var path []string
		if json.Unmarshal(column, &path) != nil {
			path = make([]string, 1)
			_ = json.Unmarshal(column, &path[0]) // any other value names no field
		}
		f := leafAt(d.fields, path)
		if f == nil {
			return nil, fmt.Errorf("its clustering column %s is no column of a primitive type", column)
		}
		fields = append(fields, f)
	}
	return fields, nil
}

// leafAt returns the leaf to which physical names lead through structs, or nil.
func leafAt(fields []table.Field, path []string) *table.Field {
	if len(path) == 0 {
		return nil
	}
	i := slices.IndexFunc(fields, func(f table.Field) bool { return strings.EqualFold(physical(&f), path[0]) })
	switch {
	case i < 0:
		return nil
	case fields[i].Type.Kind == table.Struct:
		return leafAt(fields[i].Fields, path[1:])
	case len(path) > 1 || len(fields[i].Fields) > 0:
		return nil
	}
	return &fields[i]
}
