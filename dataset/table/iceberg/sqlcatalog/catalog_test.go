package sqlcatalog

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// configured returns the configuration of the catalog lake.
func configured(t *testing.T, uri string) restcatalog.Config {
	t.Setenv("PYICEBERG_CATALOG__LAKE__URI", uri)
	t.Setenv("PYICEBERG_CATALOG__LAKE__WAREHOUSE", "s3://lake/")
	return must(restcatalog.Resolve("lake"))
}

func execute(t *testing.T, c restcatalog.Config, statements ...string) {
	t.Helper()
	conn := must(must(Open(c)).db.open(t.Context(), true))
	for _, s := range statements {
		must(conn.exec(t.Context(), s))
	}
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
}

func equal(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestSQLite(t *testing.T) {
	testDatabase(t, configured(t, "sqlite+pysqlite:///"+t.TempDir()+"/new/catalog.db"))
}

// testDatabase is the conformance test of a database, which must be empty.
func testDatabase(t *testing.T, c restcatalog.Config) {
	ctx, catalog := t.Context(), must(Open(c))
	row := func(name string) *Row { return must(OpenRow(c, name)) }
	current := func(name string) string { return fmt.Sprintln(row(name).Current(ctx)) }
	equal(t, "a table of an empty database", current("db.t"), " false <nil>\n")
	equal(t, "its place", must(row("db.t").NewLocation(ctx)), "s3://lake/db/t")
	survey := func() string {
		s := must(row("db.t").Survey(ctx))
		return fmt.Sprint(s.Missing, s.HasCatalog, s.Foreign)
	}
	equal(t, "the survey of an empty database", survey(), "true false []")
	equal(t, "the first table", must(row("db.t").Swap(ctx, "", "0")), true)
	equal(t, "a taken name", must(row("db.t").Swap(ctx, "", "other")), false)

	var winners atomic.Int64
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			if must(row("db.t").Swap(ctx, "0", "1")) {
				winners.Add(1)
			}
		})
	}
	writers.Wait()
	equal(t, "winners of a race", winners.Load(), 1)

	execute(t, c, "INSERT INTO iceberg_tables VALUES ('lake', 'db', 'view', 'v', NULL, 'VIEW'), "+
		"('lake', 'a.b', 'old', 'o', NULL, NULL), ('other', 'db', 'foreign', 'f', NULL, 'TABLE')",
		"INSERT INTO iceberg_namespace_properties VALUES ('lake', 'a.b', 'location', '/elsewhere/')")
	equal(t, "rows", []string{current("db.t"), current("db.view"), current("a.b.old"), current("db.foreign")},
		[]string{"1 false <nil>\n", " true <nil>\n", "o false <nil>\n", " false <nil>\n"})
	equal(t, "a place in a namespace", must(row("a.b.new").NewLocation(ctx)), "/elsewhere/new")
	equal(t, "the survey", survey(), "false true [{other db.foreign f}]")
	equal(t, "namespaces", must(catalog.Namespaces(ctx, nil)), "[[a] [db]]")
	equal(t, "nested namespaces", must(catalog.Namespaces(ctx, []string{"a"})), "[[a b]]")
	equal(t, "tables", must(catalog.Tables(ctx, []string{"db"})), "[t]")
	equal(t, "other rows", must(row("db.t").Others(ctx)), "map[f:other.db.foreign o:a.b.old v:db.view]")

	execute(t, c, "DELETE FROM iceberg_tables", "ALTER TABLE iceberg_tables DROP COLUMN iceberg_type")
	equal(t, "swaps in the first schema",
		[]bool{must(row("db.t").Swap(ctx, "", "0")), must(row("db.t").Swap(ctx, "0", "1"))}, "[true true]")
	equal(t, "a table in the first schema", current("db.t"), "1 false <nil>\n")
	equal(t, "other rows in the first schema", must(row("db.new").Others(ctx)), "map[1:db.t]")
}

func TestAURIStandsForTheOnlyCatalog(t *testing.T) {
	path := t.TempDir() + "/catalog.db"
	byURI := must(OpenRow(must(restcatalog.Resolve("sqlite:///"+path)), "db.t"))
	equal(t, "a table in a missing file", fmt.Sprintln(byURI.Current(t.Context())), " false <nil>\n")
	if _, err := os.Stat(path); err == nil {
		t.Error("reading has created the database")
	}
	named := configured(t, "sqlite:///"+path)
	must(must(OpenRow(named, "db.t")).Swap(t.Context(), "", "0"))
	equal(t, "the table", fmt.Sprintln(byURI.Current(t.Context())), "0 false <nil>\n")
	execute(t, named, "INSERT INTO iceberg_namespace_properties VALUES ('other', 'db', 'exists', 'true')")
	if _, _, err := byURI.Current(t.Context()); err == nil || !strings.Contains(err.Error(), "(lake, other)") {
		t.Errorf("got %v, want the names of both catalogs", err)
	}
}

func TestAFileThatIsNoDatabase(t *testing.T) {
	path := t.TempDir() + "/catalog.db"
	if err := os.WriteFile(path, []byte(strings.Repeat("id,name\n", 100)), 0o666); err != nil {
		t.Fatal(err)
	}
	_, _, err := must(OpenRow(configured(t, "sqlite:///"+path), "db.t")).Current(t.Context())
	equal(t, fmt.Sprint("the status of ", err), restcatalog.StatusOf(err), http.StatusBadRequest)
}

func TestNoErrorHasAPassword(t *testing.T) {
	for _, uri := range []string{
		"postgresql://me:hunter2@127.0.0.1:port/db", "postgresql://me:a@hunter2/34@127.0.0.1/db",
		"postgresql://me:a@hunter2?34@127.0.0.1/db",
		"postgresql://me:hunter2@127.0.0.1/db?sslmode=hunter2", "postgresql:me:hunter2", "sqlite://", "sqlite:///:memory:",
	} {
		if _, err := Open(configured(t, uri)); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want an error without the password", uri, err)
		}
	}
}

func TestASilentServerEndsTheCall(t *testing.T) {
	listener := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	ctx, cancel := context.WithCancel(t.Context())
	accepted := make(chan net.Conn, 1)
	go func() {
		conn := must(listener.Accept())
		accepted <- conn
		cancel()
	}()
	c := configured(t, "postgresql+psycopg2://me:hunter2@"+listener.Addr().String()+"/db")
	_, err := must(OpenRow(c, "db.t")).Swap(ctx, "0", "1")
	if !restcatalog.IsOutage(err) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want an outage without the password", err)
	}
	if err := errors.Join((<-accepted).Close(), listener.Close()); err != nil {
		t.Error(err)
	}
}
