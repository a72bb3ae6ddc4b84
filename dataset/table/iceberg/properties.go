package iceberg

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/settings"
	"github.com/sluice-engine/sluice/model"
)

// eachPlainLeaf calls visit for the leaves outside of lists, maps and variants. The path is valid during the call.
func eachPlainLeaf(fields []table.Field, parent []string, visit func(f *table.Field, path []string)) {
	for i := range fields {
		switch f := &fields[i]; f.Type.Kind {
		case table.List, table.Map, table.Variant:
		case table.Struct:
			eachPlainLeaf(f.Fields, append(parent, f.Name), visit)
		default:
			visit(f, append(parent, f.Name))
		}
	}
}

// setMetrics sets Field.Metrics from write.metadata.metrics.*, with the defaults of Iceberg's Java writers.
func setMetrics(s *table.Snapshot) {
	const prefix = "write.metadata.metrics."
	properties := ice.Properties(s.Properties)
	usual := model.MetricsMode{Counts: true, Bounds: true, Length: 16}
	general, stated := parseMetrics(properties[prefix+"default"])
	left := properties.GetInt(prefix+"max-inferred-column-defaults", 100)
	eachPlainLeaf(s.Fields, nil, func(f *table.Field, path []string) {
		f.Metrics = general
		if !stated && left > 0 {
			f.Metrics = usual
			left--
		}
		sorted := slices.ContainsFunc(s.Order, func(by table.SortField) bool { return by.Source == f.ID })
		if sorted && !f.Metrics.Bounds {
			f.Metrics = usual
		}
		if own, ok := parseMetrics(properties[prefix+"column."+strings.Join(path, ".")]); ok {
			f.Metrics = own
		}
		if f.Type.Kind != table.String && f.Type.Kind != table.Binary {
			f.Metrics.Length = 0
		}
	})
}

func parseMetrics(text string) (_ model.MetricsMode, ok bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "none":
		return model.MetricsMode{}, true
	case "counts":
		return model.MetricsMode{Counts: true}, true
	case "full":
		return model.MetricsMode{Counts: true, Bounds: true}, true
	}
	digits, truncates := strings.CutPrefix(text, "truncate(")
	if length, err := strconv.Atoi(strings.TrimSuffix(digits, ")")); truncates && err == nil && length > 0 {
		return model.MetricsMode{Counts: true, Bounds: true, Length: length}, true
	}
	return model.MetricsMode{}, false
}

// checkWritable refuses, before any row is written, a table to which no commit can succeed. It also sets the options
// for new files.
func (t *Table) checkWritable(m *metadata, specs map[int]*spec, s *table.Snapshot, mode table.Mode) error {
	if err := t.checkRelative(m); err != nil {
		return err
	}
	dir, err := table.Canonical(m.metadataDir())
	if err != nil {
		return err
	}
	for _, dir := range []string{dir, s.DataDir} {
		if err := t.store.Guard.CheckOutput(dir); err != nil {
			return err
		}
	}
	if s.Encryption, err = t.client.Encryption(m.Properties, s.Location, s.DataDir, dir); err != nil {
		return t.refuse("%w", err)
	}
	for _, sp := range specs {
		if _, err := newManifestWriter(m, sp, ice.ManifestContentData, 0); err != nil {
			return t.refuse("manifests cannot be written for the partition spec %d: %w", sp.ID, err)
		}
	}
	s.TargetBytes = max(0, m.Properties.GetInt64("write.target-file-size-bytes", 0))
	s.Codec = cmp.Or(settings.Codec(m.Properties["write.parquet.compression-codec"]), "zstd")
	job := settings.Job{Mode: mode, Partitioned: !specs[m.DefaultSpec].global}
	if err := settings.Iceberg.Refusal(m.Properties, job); err != nil {
		return t.refuse("%w", err)
	}
	s.SettingNotes = slices.Concat(settings.Iceberg.Notes(m.Properties, job), t.client.Notes(m.Location, job))
	return nil
}
