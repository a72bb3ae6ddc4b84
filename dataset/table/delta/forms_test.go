package delta

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/table"
)

// formsOf returns forms with decimal signs. Each column is like "price,": a name and a sign.
func formsOf(columns ...string) string {
	for i, c := range columns {
		columns[i] = fmt.Sprintf(`{"name":%q,"forms":[{"decimal":%q,"basis":"proved"}]}`, c[:len(c)-1], c[len(c)-1:])
	}
	return `{"columns":[` + strings.Join(columns, ",") + `]}`
}

func (f *fixture) appendOf(forms string) *table.Change {
	c := f.change(table.Append)
	c.Added[0].Location += c.ID
	c.Properties = map[string]string{description.FormsProperty: forms}
	return c
}

func (f *fixture) expectForms(want string) {
	f.t.Helper()
	if got := f.read(table.ReadOptions{}).Properties[description.FormsProperty]; got != want {
		f.t.Fatalf("expected the forms %s, got %s", want, got)
	}
}

func TestFormsDoNotChangeTheMetadata(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"4"`))
	for i, c := range []struct {
		forms   string
		numTxns int
	}{{formsOf("a,"), 1}, {formsOf("a,"), 0}, {formsOf("a."), 2}, {formsOf("a,"), 2}} {
		f.apply(f.appendOf(c.forms))
		f.expectForms(c.forms)
		actions := f.actionsOf(int64(i + 1))
		if len(actions) != c.numTxns+2 {
			t.Fatalf("version %d: expected an add and %d txn, got %d actions", i+1, c.numTxns, len(actions)-1)
		}
		for _, a := range actions[1 : 1+c.numTxns] {
			if a.Txn == nil {
				t.Fatalf("version %d: expected a txn, got %+v", i+1, a)
			}
		}
	}
	f.removeCommits(0, 4)
	f.expectForms(formsOf("a,"))
}

func TestFormsInAPropertyAreRead(t *testing.T) {
	property := func(forms string) string {
		return plainMetadata(quoted(description.FormsProperty) + ":" + quoted(forms))
	}
	f := newFixture(t, plainProtocol, property(formsOf("a,")))
	f.expectForms(formsOf("a,"))
	f.apply(f.appendOf(formsOf("a.", "b,")))
	f.expectForms(formsOf("a.", "b,"))
	f.commit(property(formsOf("a,", "c,"))) // an append by 0.4.0
	f.expectForms(formsOf("a,", "b,", "c,"))
}

func TestConcurrentAppendsKeepTheFormsOfAll(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(""))
	f.apply(f.appendOf(formsOf("a,")))
	contradicts := f.appendOf(formsOf("a,", "b."))
	for _, c := range []*table.Change{f.appendOf(formsOf("a,", "b,")), f.appendOf(formsOf("a,", "c.")),
		f.appendOf(formsOf("a,", "b,")), f.appendOf(formsOf("a,"))} {
		f.apply(c)
	}
	if _, err := f.Commit(t.Context(), contradicts, &tries{}); !errors.Is(err, table.ErrConflict) {
		t.Errorf("expected a conflict for another sign in the same column, got %v", err)
	}
	f.expectForms(formsOf("a,", "b,", "c."))
}
