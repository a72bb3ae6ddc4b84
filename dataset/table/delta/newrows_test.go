package delta

import (
	"errors"
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
)

func declaredAs(sql string) string { return quoted(declaredTypeKey) + ":" + quoted(sql) }

func TestVarcharLimitsItsLeaves(t *testing.T) {
	const list = `{"type":"array","elementType":"string","containsNull":true}`
	const dictionary = `{"type":"map","keyType":"string","valueType":` + list + `,"valueContainsNull":true}`
	record := structOf(column("n", "decimal(5,2)"), column("a,b", "string"), column("own", "string", declaredAs("varchar(2)")))
	for _, c := range []struct{ kind, sql, want string }{
		{"string", "varchar(0)", "0 "},
		{dictionary, "map<string,array<varchar(7)>>", "- 7 "},
		{record, "struct<n:decimal(5,2),`a,b`:varchar(3),own:varchar(9)>", "- 3 2 "},
		{"string", "char(3)", ""},
		{list, "array<char(3)>", ""},
		{"long", "varchar(3)", ""},
		{record, "struct<renamed:varchar(3)>", ""},
	} {
		f := newFixture(t, plainProtocol, metadataOf("", "", column("c", c.kind, declaredAs(c.sql))))
		s, err := f.Read(t.Context(), table.ReadOptions{Mode: table.Append})
		if c.want == "" {
			expectRefusal(t, err, c.sql)
			f.read(table.ReadOptions{Mode: table.Compact})
			continue
		}
		f.must(err)
		var got string
		for _, leaf := range table.Leaves(s.Fields) {
			if leaf.MaxLength == nil {
				got += "- "
			} else {
				got += fmt.Sprint(*leaf.MaxLength, " ")
			}
		}
		if got != c.want {
			t.Errorf("%s: expected the lengths %q, got %q", c.sql, c.want, got)
		}
	}
}

func clusteredBy(columns string) string {
	return `{"domainMetadata":{"domain":"delta.clustering","removed":false,"configuration":` +
		quoted(`{"clusteringColumns":[`+columns+`]}`) + `}}`
}

func TestClusteringColumnsHaveStatistics(t *testing.T) {
	mapped := func(id int) string { return fmt.Sprintf(`%q:%d,%q:"col-%[2]d"`, idKey, id, physicalKey) }
	f := newFixture(t, protocolWith(`"columnMapping"`, `"columnMapping","clustering","domainMetadata"`),
		metadataOf("", `"delta.columnMapping.mode":"name","delta.dataSkippingNumIndexedCols":"0"`,
			column("a", "long", mapped(1)), column("b", "long", mapped(2)),
			column("s", structOf(column("n", "long", mapped(4))), mapped(3))),
		clusteredBy(`"col-2",["col-3","col-4"]`))
	base := f.read(table.ReadOptions{Mode: table.Append})
	extended, err := f.Define(t.Context(), base, table.Definition{Fields: append(base.Fields,
		table.Field{Name: "more", Type: table.Type{Kind: table.Long}})})
	f.must(err)
	for i, base := range []table.Base{base.Base, extended.Base} {
		c := f.change(table.Append)
		c.Base = base
		for _, id := range []int{1, 2, 4} {
			v := integerValue(table.Long, int64(id))
			c.Added[0].Stats = append(c.Added[0].Stats, table.Stats{ID: id, Lower: v, Upper: v})
		}
		f.apply(c)
		const bounds = `{"col-2":2,"col-3":{"col-4":4}}`
		want := `{"numRecords":10,"minValues":` + bounds + `,"maxValues":` + bounds +
			`,"nullCount":{"col-2":0,"col-3":{"col-4":0}}}`
		if actions := f.actionsOf(int64(i + 1)); actions[len(actions)-1].Add.Stats != want {
			t.Errorf("expected %s, got %s", want, actions[len(actions)-1].Add.Stats)
		}
	}
	_, err = f.Read(t.Context(), table.ReadOptions{Mode: table.Overwrite})
	expectRefusal(t, err, "clustering")

	late := f.change(table.Append)
	f.commit(clusteredBy(`["dropped"]`))
	if _, err := f.Commit(t.Context(), late, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict with other clustering columns, got %v", err)
	}
	_, err = f.Read(t.Context(), table.ReadOptions{Mode: table.Append})
	expectRefusal(t, err, "dropped")
}
