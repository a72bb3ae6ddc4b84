package iceberg

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
)

// Define implements table.Table.
func (t *Table) Define(ctx context.Context, base *table.Snapshot, d table.Definition) (*table.Snapshot, error) {
	if base == nil {
		return t.stage(ctx, d)
	}
	var st state
	if err := json.Unmarshal(base.Base.State, &st); err != nil {
		return nil, err
	}
	m, err := t.load(ctx, time.Time{})
	if err != nil {
		return nil, err
	}
	if m == nil || m.TableUUID().String() != base.Base.Table || m.schema(st.SchemaID) == nil {
		return nil, t.conflict("it was dropped or replaced")
	}
	old, last := m.schema(st.SchemaID), st.LastColumnID
	fields, err := newFields(d.Fields, old.Fields, &last, m.Version())
	if err != nil {
		return nil, t.refuse("%w", err)
	}
	if last == st.LastColumnID {
		return base, nil
	}
	st.Merged = &jsonSchema{Type: string(table.Struct), Identifiers: old.Identifiers, Fields: fields}
	for _, s := range m.schemas {
		st.Merged.ID = max(st.Merged.ID, s.ID+1)
	}
	merged := *base
	if merged.Fields, err = st.Merged.fields(); err != nil {
		return nil, t.refuse("%w", err)
	}
	if _, err := m.setNames(merged.Fields); err != nil {
		return nil, t.refuse("%w", err)
	}
	setMetrics(&merged)
	merged.Base.State, err = json.Marshal(st)
	return &merged, err
}

// newFields returns the fields of a definition. Those of old stay unchanged, except for new fields in them. New fields
// get the ids after last, a level at a time, as in Iceberg's Java library.
func newFields(defined []table.Field, old []jsonField, last *int, version int) ([]jsonField, error) {
	fields := make([]jsonField, len(defined))
	for i, f := range defined {
		if k := slices.IndexFunc(old, func(o jsonField) bool { return o.ID == f.ID }); k >= 0 {
			fields[i] = old[k]
			continue
		}
		nanoseconds := f.Type.Kind == table.TimestampNS || f.Type.Kind == table.TimestampTZNS
		if _, ok := parseType(typeName(f.Type)); !ok || (nanoseconds && version < 3) {
			return nil, fmt.Errorf("the new column %s has the type %s, which format version %d lacks; cast it with "+
				"`sluice query`", f.Name, f.Type.Kind, version)
		}
		*last++
		// Existing rows have null in a field that is added next to old ones.
		fields[i] = jsonField{ID: *last, Name: f.Name, Required: f.Required && len(old) == 0}
		fields[i].Type.Name = typeName(f.Type)
	}
	for i, f := range defined {
		var err error
		if fields[i].Type.Fields, err = newFields(f.Fields, fields[i].Type.Fields, last, version); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

// stage asks the catalog for the metadata of a new table, which has its location and its field ids.
func (t *Table) stage(ctx context.Context, d table.Definition) (*table.Snapshot, error) {
	schema, spec, order, err := translate(d)
	if err != nil {
		return nil, t.refuse("%w", err)
	}
	loaded, err := t.catalog.Stage(ctx, schema, &spec, order, map[string]string{icetable.PropertyFormatVersion: "2"})
	switch status := restcatalog.StatusOf(err); {
	case status == http.StatusConflict:
		return nil, t.conflict("it was created meanwhile")
	case status == http.StatusNotFound:
		return nil, t.refuse("its namespace does not exist in the catalog %s. Create the namespace first", t.uri)
	case err != nil:
		return nil, err
	}
	m, err := t.parse(loaded)
	if err != nil {
		return nil, err
	}
	s, specs, err := m.describe(nil, &m.schemas[0])
	if err != nil {
		return nil, t.refuse("%w", err)
	}
	if err := t.checkWritable(m, specs, s); err != nil {
		return nil, err
	}
	st := m.stateAt(nil, &m.schemas[0])
	st.Staged, s.Base.New = m.text, true
	s.Base.State, err = json.Marshal(st)
	return s, err
}

// translate converts the definition of a new table for the library.
func translate(d table.Definition) (schema *ice.Schema, spec ice.PartitionSpec, order icetable.SortOrder, err error) {
	fields, err := newFields(d.Fields, nil, new(0), 2)
	if err != nil {
		return nil, spec, order, err
	}
	text, err := json.Marshal(jsonSchema{Type: string(table.Struct), Fields: fields})
	if err == nil {
		err = json.Unmarshal(text, &schema)
	}
	if err != nil {
		return nil, spec, order, err
	}
	idOf := func(name string) int { // 0, which is refused below, if there is none
		if i := slices.IndexFunc(fields, func(f jsonField) bool { return f.Name == name }); i >= 0 {
			return fields[i].ID
		}
		return 0
	}
	var options []ice.PartitionOption
	for _, by := range d.PartitionBy {
		transform, err := ice.ParseTransform(by.Transform)
		if err != nil {
			return nil, spec, order, fmt.Errorf("--partition-by %s: %w", by.Column, err)
		}
		options = append(options, ice.AddPartitionFieldBySourceID(idOf(by.Column), partitionName(by), transform, schema, nil))
	}
	if spec, err = ice.NewPartitionSpecOpts(options...); err != nil {
		return nil, spec, order, fmt.Errorf("--partition-by: %w", err)
	}
	if len(d.SortBy) == 0 {
		return schema, spec, icetable.UnsortedSortOrder, nil
	}
	var by []icetable.SortField
	for _, name := range d.SortBy {
		by = append(by, icetable.SortField{
			SourceIDs: []int{idOf(name)}, Transform: ice.IdentityTransform{}, Direction: icetable.SortASC,
			NullOrder: icetable.NullsFirst,
		})
	}
	if order, err = icetable.NewSortOrder(icetable.InitialSortOrderID, by); err == nil {
		err = order.CheckCompatibility(schema)
	}
	if err != nil {
		return nil, spec, order, fmt.Errorf("--sort-within: %w", err)
	}
	return schema, spec, order, nil
}

// partitionName returns the name that Spark gives to a partition field.
func partitionName(by table.PartitionBy) string {
	switch name, _, _ := strings.Cut(by.Transform, "["); name {
	case "identity":
		return by.Column
	case "truncate":
		return by.Column + "_trunc"
	default:
		return by.Column + "_" + name
	}
}

// staged returns the metadata of the table that the change creates.
func (c *committer) staged() (*metadata, error) {
	loaded := &restcatalog.Metadata{JSON: c.state.Staged}
	loaded.Parsed, loaded.Invalid = icetable.ParseMetadataBytes(loaded.JSON)
	return c.parse(loaded)
}
