package iceberg

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model"
)

var twoColumns = table.Definition{
	Fields: []table.Field{
		{Name: "id", Type: table.Type{Kind: table.Long}}, {Name: "kind", Type: table.Type{Kind: table.String}},
	},
	PartitionBy: []table.PartitionBy{{Column: "kind", Transform: "identity"}}, SortBy: []string{"id"},
}

func (w *world) plan(name string, d table.Definition) *table.Snapshot {
	w.Helper()
	w.table = w.open(name)
	planned, err := w.table.Define(w.Context(), nil, d)
	w.must(err)
	w.equal("the table after its plan", w.catalog.Metadata(name), nil)
	return planned
}

func TestATableIsCreatedAsTheCatalogDemands(t *testing.T) {
	for name, c := range map[string]struct {
		noStaging, needsLocation, losesAnswer bool
		location                              string
	}{
		"Glue":        {noStaging: true, needsLocation: true, location: "/db/new"},
		"S3 Tables":   {noStaging: true, location: "/db.new"},
		"staged":      {needsLocation: true, location: "/db/new"},
		"lost answer": {noStaging: true, losesAnswer: true, location: "/db.new"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.catalog.NoStaging, w.catalog.NeedsLocation = c.noStaging, c.needsLocation
			planned := w.plan("db.new", twoColumns)
			w.catalog.SetRelay(func(r *http.Request, run execute) answer {
				if a := run(); !c.losesAnswer || !strings.HasSuffix(r.URL.Path, "/tables") {
					return a
				}
				return timeout
			})
			s, err := w.open("db.new").Establish(t.Context(), planned)
			w.must(err)
			w.equal("the table exists", w.catalog.Metadata("db.new") != nil, c.noStaging)
			w.equal("location", s.Location, icebergtest.Local(w.catalog.Warehouse)+c.location)
			file := table.NewFile{Location: s.DataDir + "/0.parquet", Rows: 1}
			file.Partition.Values = []table.Value{table.Value("a")}
			w.mustCommit(&table.Change{ID: uuid.NewString(), Mode: table.Overwrite, Base: s.Base, Added: []table.NewFile{file}})
			w.equal("files", len(w.read(table.ReadOptions{}).Files), 1)
		})
	}
}

func TestATableOfAnotherJobIsUsedOnlyIfItFitsThePlan(t *testing.T) {
	w := newWorld(t)
	w.catalog.NoStaging = true
	other := table.Definition{Fields: twoColumns.Fields[1:]}
	first, same := w.plan("db.new", twoColumns), w.plan("db.new", twoColumns)
	different := w.plan("db.new", other)
	for _, planned := range []*table.Snapshot{first, same} {
		_, err := w.table.Establish(t.Context(), planned)
		w.must(err)
	}
	_, err := w.table.Establish(t.Context(), different)
	w.fails(err, model.ReasonConflict, "other fields")
}
