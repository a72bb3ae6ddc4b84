package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
)

// A catalog without stage-create, such as Glue's, states the location, the credentials and the encryption of a table
// only when the table exists. A job is therefore planned with foreseen metadata, and creates the table before it writes
// the first file. docs/internals/adr/0168-catalog-client.md has the reasons.

// unknownLocation stands for a location that the catalog has yet to choose.
const unknownLocation = "/location-of-a-new-table"

// foreseen returns the least metadata that describes a new table.
func foreseen(d restcatalog.Definition, id, location string) (json.RawMessage, error) {
	order, _ := d.Order.(sortOrder) // see translate
	return json.Marshal(map[string]any{
		"format-version": json.Number(d.Properties["format-version"]), "table-uuid": id, "location": location,
		"schemas": []any{d.Schema}, "partition-specs": []any{d.Spec},
		"sort-orders": []any{d.Order}, "default-sort-order-id": order.ID,
	})
}

// foresee returns the snapshot that a table is expected to have after Establish. location may be "".
func (t *Table) foresee(d restcatalog.Definition, location string) (*table.Snapshot, error) {
	text, err := foreseen(d, "unknown", cmp.Or(location, unknownLocation))
	if err != nil {
		return nil, err
	}
	m, err := t.parse(text)
	if err != nil {
		return nil, err
	}
	s, specs, err := m.describe(nil, &m.Schemas[0])
	if err != nil {
		return nil, t.refuse("%w", err)
	}
	checker := t
	if location == "" { // the limits of a cluster are checked when the location is known
		checker = &Table{name: t.name, client: t.client, store: &table.Store{}}
	}
	if err := checker.checkWritable(m, specs, s, table.Append); err != nil {
		return nil, err
	}
	s.Base.New = true
	s.Base.State, err = json.Marshal(state{Unstaged: &d})
	return s, err
}

// Establish returns the snapshot on which a job commits that was planned for a result of Define. That is the planned
// one, unless the catalog cannot create a table together with its first snapshot. Establish then creates the table. It
// stays without rows if the job fails, because no request drops a table only if it is empty.
func (t *Table) Establish(ctx context.Context, planned *table.Snapshot) (*table.Snapshot, error) {
	var st state
	if err := json.Unmarshal(planned.Base.State, &st); err != nil || st.Unstaged == nil {
		return planned, err
	}
	m, err := t.create(ctx, *st.Unstaged)
	if err != nil {
		return nil, err
	}
	if m.main != nil {
		return nil, t.conflict("it was created meanwhile")
	}
	s, err := t.read(ctx, m, table.ReadOptions{Mode: table.Append, NoFiles: true})
	if err != nil {
		return nil, err
	}
	sameSpec := s.Spec == planned.Spec && reflect.DeepEqual(s.Specs, planned.Specs)
	if !sameFields(s.Fields, planned.Fields) || !sameSpec || !slices.Equal(s.Order, planned.Order) {
		return nil, model.Failf(model.ReasonConflict, "table %s: %w", t.name, table.ErrOtherLayout)
	}
	return t.withCaveat(m, s, nil)
}

// create creates the table, and returns its metadata. If a request gets no answer, or finds the name taken, that is the
// metadata of whichever table has the name.
func (t *Table) create(ctx context.Context, d restcatalog.Definition) (*metadata, error) {
	for i := 1; ; i++ {
		created, refusal := t.client.Create(ctx, d)
		switch status := restcatalog.StatusOf(refusal); {
		case refusal == nil:
			return t.parse(created)
		case status == http.StatusNotFound:
			return nil, t.noNamespace()
		case status != http.StatusConflict && !transient(refusal):
			return nil, refusal
		}
		if m, err := t.load(ctx, time.Time{}); m != nil || err != nil {
			return m, err
		}
		if i == loadTries {
			return nil, refusal
		}
		if err := t.pause(ctx, i); err != nil {
			return nil, err
		}
	}
}

func (t *Table) noNamespace() error {
	return t.refuse("its namespace does not exist in the catalog %s. Create the namespace first", t.uri)
}

// sameFields reports whether files that are written for one schema are valid for the other.
func sameFields(a, b []table.Field) bool {
	return slices.EqualFunc(a, b, func(x, y table.Field) bool {
		same := x.ID == y.ID && x.Name == y.Name && x.Type == y.Type && x.Required == y.Required
		return same && sameFields(x.Fields, y.Fields)
	})
}
