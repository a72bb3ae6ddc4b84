package iceberg

import (
	"encoding/json"
	"fmt"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model/layout"
)

// listProperty is a listRecord as JSON. Its name and its value are durable. Only a commit that also moves main changes
// it, so the requirement on main protects it, too.
const listProperty = "sluice.read-list"

// listRecord is the version of the read list, and the snapshot that has added the rows of its last files.
type listRecord struct {
	layout.ListVersion
	Snapshot int64 `json:"snapshot,string"`
}

// list returns the record of the read list; zero if the table has none.
func (m *metadata) list() (r listRecord, err error) {
	if text := m.Properties[listProperty]; text != "" && json.Unmarshal([]byte(text), &r) != nil {
		return listRecord{}, fmt.Errorf("its property %s is invalid; restore the value from an earlier version", listProperty)
	}
	return r, nil
}

// relationIn returns the relation of main to the snapshot of the list. An expired snapshot is never unrelated,
// because it cannot be made current again.
func (r listRecord) relationIn(m *metadata) relation {
	if m.snapshots[r.Snapshot] == nil {
		return expired
	}
	return m.lineage().relationTo(r.Snapshot)
}

// describeList sets the fields of a snapshot that concern the read list.
func (t *Table) describeList(m *metadata, s *table.Snapshot) {
	r, err := m.list()
	if err != nil {
		s.ListErr = t.refuse("%w", err)
	}
	s.List = r.ListVersion
	if r == (listRecord{}) {
		return
	}
	switch r.relationIn(m) {
	case unrelated:
		s.ListErr = t.refuse("it was rolled back to before the snapshot %d, so it lacks rows of files that --new has "+
			"recorded as read. Make that snapshot current again, or %s", r.Snapshot, table.ListAdvice)
	case expired, severed:
		s.ListNote = fmt.Sprintf("snapshots have expired since the last job with --new (snapshot %d), so a rollback of "+
			"its rows would not be noticed", r.Snapshot)
	case ancestor:
	}
}
