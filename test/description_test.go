//sluice:part e2e

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// growingMart is a dataset to which programs of several versions add JSON files.
type growingMart struct {
	t        *testing.T
	dir      string
	numFiles int
	flags    []string
}

func (m *growingMart) out() string { return m.dir + "/mart" }

func (m *growingMart) run(program string, args ...string) {
	m.t.Helper()
	startProgram(m.t, program, commandDeadline, args...).wait().mustExit(m.t, 0)
}

// add appends a file with some rows.
func (m *growingMart) add(program string, rows ...string) {
	m.t.Helper()
	m.numFiles++
	in := filepath.Join(m.dir, strconv.Itoa(m.numFiles)+".json")
	if err := os.WriteFile(in, []byte(strings.Join(rows, "\n")+"\n"), 0o666); err != nil {
		m.t.Fatal(err)
	}
	m.run(program, slices.Concat([]string{"repartition", in, "--out", m.out(), "--mode", "append"}, m.flags)...)
}

// wantColumns checks the stored description, and that no column has two types in the files.
func (m *growingMart) wantColumns(want string) {
	m.t.Helper()
	var status struct {
		Description struct {
			Stored  bool
			Columns []struct{ Name, Type string }
		}
	}
	mustSluice(m.t, "status", m.out(), "-o", "json").decode(m.t, &status)
	var got []string
	for _, c := range status.Description.Columns {
		if c.Name != "shop" {
			got = append(got, c.Name+" "+c.Type)
		}
	}
	if !status.Description.Stored || strings.Join(got, ", ") != want {
		m.t.Fatalf("the description is %+v, want a stored one with %s", status.Description, want)
	}
	if twice := duckRows(m.t, "SELECT name FROM parquet_schema('"+m.out()+"/**/*.parquet') "+
		"GROUP BY name HAVING count(DISTINCT type) > 1"); len(twice) > 0 {
		m.t.Fatalf("the columns %q have several types, want one", twice)
	}
}

//sluice:part versions
func TestDescriptionsWithReleasedVersions(t *testing.T) {
	t.Parallel()
	layouts := map[string][]string{"flat": {"--no-shuffle"}, "directories": {"--partition-by", "shop"}}
	for _, commit := range released.Since(released.Second) {
		for name, flags := range layouts {
			t.Run(commit+" "+name, func(t *testing.T) {
				t.Parallel()
				old, m := released.Program(t, "..", commit), &growingMart{t: t, dir: t.TempDir(), flags: flags}
				m.add(old, `{"id":1,"shop":"a"}`, `{"id":2,"shop":"b"}`)
				m.add(old, `{"id":3,"shop":"a"}`)
				m.add(program, `{"id":4,"shop":"a","discount":1.5}`)
				m.wantColumns("id bigint, discount double")

				m.add(old, `{"id":5,"shop":"b","tax":0.5}`)
				m.add(program, `{"id":6,"shop":"a","tax":1}`)
				m.wantColumns("id bigint, discount double, tax double")

				m.run(program, "compact", m.out(), "--unify")
				m.add(old, `{"id":7,"shop":"a"}`)
				m.run(old, "compact", m.out())
				m.add(program, `{"id":8,"shop":"b","discount":2,"tax":2}`)
				m.wantColumns("id bigint, discount double, tax double")
				if rows := filesOf(t, m.out()); len(rows) != 8 {
					t.Fatalf("the mart has the rows %q, want 8", rows)
				}

				m.run(old, slices.Concat([]string{"repartition", m.dir + "/1.json", "--out", m.out(), "--mode", "overwrite"},
					flags)...)
				m.add(program, `{"id":9,"shop":"a","tax":"none"}`)
				m.wantColumns("id bigint, tax string")
			})
		}
	}
}

func TestALaterColumnNeedsNoOption(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	cluster := []string{"--coordinator", startVersions(t, program, program)}
	for _, where := range [][]string{nil, cluster} {
		m := &growingMart{t: t, dir: t.TempDir(), flags: append([]string{"--partition-by", "shop"}, where...)}
		m.add(program, `{"id":1,"shop":"a"}`, `{"id":2,"shop":"b"}`)
		m.add(program, `{"id":3,"shop":"a","discount":1.5}`)
		m.wantColumns("id bigint, discount double")
		for i, input := range []string{m.out(), m.out() + "/shop=a", m.out() + "/*/*.parquet"} {
			sums := m.dir + "/sums" + strconv.Itoa(i)
			m.run(program, append([]string{"query", "SELECT sum(discount) AS d FROM t", "--input", "t=" + input, "--out", sums},
				where...)...)
			compareRows(t, "the sum over "+input, filesOf(t, sums), duckRows(t, "SELECT 1.5::DOUBLE"))
		}
		m.run(program, append([]string{"compact", m.out(), "--unify"}, where...)...)
		compareRows(t, "the files with one schema", filesOf(t, m.out()),
			duckRows(t, "VALUES (1, NULL, 'a'), (2, NULL, 'b'), (3, 1.5::DOUBLE, 'a')"))
	}
}

// Releases that cannot read a hidden description refuse a file whose values depend on it, or read it rightly.
//
//sluice:part versions
func TestReleasesWriteNoWrongRowNextToAHiddenDescription(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Fourth) {
		for _, c := range []struct{ first, second, want string }{
			{"1.234,50", "1.500", "1500.0"}, {"25/01/2024", "01/02/2024", "2024-02-01"},
			{"01-25-2024", "01-02-2024", "2024-01-02"}, {"25.01.2024", "01.02.2024", "2024-02-01"},
			{"01.25.2024", "01.02.2024", "01.02.2024"}, // no version takes the first one for a date, so the column is text
		} {
			m, old := &growingMart{t: t, dir: t.TempDir()}, released.Program(t, "..", commit)
			appending := func(id, value string) []string {
				in := filepath.Join(m.dir, id+".csv")
				if err := os.WriteFile(in, []byte("id\tv\n"+id+"\t"+value+"\n"), 0o666); err != nil {
					t.Fatal(err)
				}
				return []string{"repartition", in, "--no-shuffle", "--out", m.out(), "--mode", "append"}
			}
			m.run(program, appending("1", c.first)...)
			if startProgram(t, old, commandDeadline, appending("2", c.second)...).wait().code != 0 {
				m.run(program, appending("2", c.second)...)
			}
			compareRows(t, commit+" after "+c.first, duckRows(t, "SELECT v::VARCHAR FROM '"+m.out()+"/*.parquet' WHERE id = 2"),
				duckRows(t, "SELECT '"+c.want+"'"))
		}
	}
}
