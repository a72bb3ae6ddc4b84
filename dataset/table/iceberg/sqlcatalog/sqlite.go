package sqlcatalog

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	// Its package for database/sql would register the name sqlite3, and end a program that has another such driver.
	"github.com/ncruces/go-sqlite3"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// sqliteFile is the absolute path of a database.
type sqliteFile string

// parseSQLite accepts SQLAlchemy's URIs, in which the path follows three slashes.
func parseSQLite(uri string) (sqliteFile, error) {
	_, path, _ := strings.Cut(uri, ":")
	path, _, _ = strings.Cut(path, "?")
	path, ok := strings.CutPrefix(path, "///")
	if !ok || path == "" || path == ":memory:" {
		return "", errors.New("the URI names no file. Write sqlite:///catalog.db, or sqlite:////lake/catalog.db for an " +
			"absolute path")
	}
	path, err := filepath.Abs(path)
	return sqliteFile(path), err
}

// directory returns the location of the directory that contains the database.
func (f sqliteFile) directory() string { return "file://" + filepath.Dir(string(f)) }

func (f sqliteFile) place() string { return string(f) }

func (f sqliteFile) open(ctx context.Context, create bool) (connection, error) {
	flags := sqlite3.OPEN_READWRITE // a protected file is opened for reading
	if create {
		flags |= sqlite3.OPEN_CREATE
		if err := vfs.MkdirAll(vfs.OS, filepath.Dir(string(f))); err != nil {
			return nil, err
		}
	} else if _, err := os.Stat(string(f)); errors.Is(err, fs.ErrNotExist) {
		return nil, errNoDatabase
	}
	conn, err := sqlite3.OpenFlags(string(f), flags)
	if err != nil {
		return nil, err
	}
	conn.SetInterrupt(ctx)
	// A commit ends with the removal of the journal, and only EXTRA syncs that. Without it, a power failure could undo a
	// commit whose replaced files are gone.
	if err := errors.Join(conn.BusyTimeout(callTime), conn.Exec("PRAGMA synchronous = EXTRA")); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return sqliteConnection{conn}, nil
}

func (sqliteFile) statusOf(err error) int {
	is := func(codes ...error) bool {
		return slices.ContainsFunc(codes, func(code error) bool { return errors.Is(err, code) })
	}
	switch {
	case is(sqlite3.READONLY, sqlite3.PERM, sqlite3.CANTOPEN, fs.ErrPermission):
		return http.StatusForbidden
	case is(sqlite3.ERROR, sqlite3.NOTADB, sqlite3.CORRUPT, sqlite3.CONSTRAINT, sqlite3.FULL):
		return http.StatusBadRequest
	}
	return http.StatusServiceUnavailable
}

type sqliteConnection struct{ *sqlite3.Conn }

func (c sqliteConnection) query(_ context.Context, statement string, args ...string) ([]record, error) {
	rows, err := c.run(statement, args)
	if errors.Is(err, sqlite3.ERROR) && strings.Contains(err.Error(), "no such table") { // it has no code of its own
		return nil, nil
	}
	return rows, err
}

func (c sqliteConnection) exec(_ context.Context, statement string, args ...string) (int64, error) {
	if _, err := c.run(statement, args); err != nil {
		return 0, err
	}
	return c.Changes(), nil
}

func (c sqliteConnection) run(statement string, args []string) (rows []record, err error) {
	s, _, err := c.Prepare(statement)
	if err != nil {
		return nil, err
	}
	defer func() { _ = s.Close() }() // it repeats the error of the last step
	for i, arg := range args {
		if err := s.BindText(i+1, arg); err != nil {
			return nil, err
		}
	}
	for s.Step() {
		r := record{}
		for i := range s.ColumnCount() {
			r[strings.ToLower(s.ColumnName(i))] = s.ColumnText(i)
		}
		rows = append(rows, r)
	}
	return rows, s.Err()
}
