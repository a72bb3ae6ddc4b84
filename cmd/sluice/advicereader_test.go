package main

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// This file judges the results of advice with DuckDB and with the text of files, so that Sluice's readers have no part
// in it.

// sql runs statements in DuckDB, and returns their rows with | between the values.
func (s *scene) sql(statements string) []string {
	s.Helper()
	c := exec.CommandContext(s.Context(), s.env["SLUICE_DUCKDB"], "-no-init", "-no-agent", "-bail", "-batch", "-list",
		"-noheader", "-nullvalue", "NULL")
	c.Stdin = strings.NewReader("SET autoinstall_known_extensions=false; SET threads=1; SET TimeZone='UTC';\n" +
		statements + ";\n")
	out, err := c.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", statements, err, out)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
}

// parquet writes the rows of a query to a Parquet file, and creates its directories.
func (s *scene) parquet(path, query string) {
	s.Helper()
	s.check(os.MkdirAll(filepath.Dir(path), 0o755))
	s.sql(fmt.Sprintf("COPY (%s) TO %s (FORMAT parquet)", query, duckdb.Literal(path)))
}

// files returns the files below a directory that readers take for data.
func (s *scene) files(dir string) (paths []string) {
	s.Helper()
	s.check(filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hidden := strings.ContainsAny(d.Name()[:1], "._") && !strings.Contains(d.Name(), "=")
		switch {
		case hidden && d.IsDir():
			return fs.SkipDir
		case !hidden && !d.IsDir():
			paths = append(paths, path)
		}
		return nil
	}))
	if len(paths) == 0 {
		s.Fatalf("%s has no data files", dir)
	}
	return paths
}

// table returns the expression with which DuckDB reads the Parquet files of a directory. As most readers do, it takes
// the columns and their types from one file.
func (s *scene) table(dir string) string {
	s.Helper()
	return "read_parquet(" + duckdb.List(s.files(dir)) + ")"
}

// wantRows checks the rows of a query in any order.
func (s *scene) wantRows(query string, want ...string) {
	s.Helper()
	s.wantLines(query, s.sql(query), want)
}

// wantData checks all columns of the Parquet files in a directory, such as "id BIGINT, day DATE", and all rows, such as
// "1|2026-03-02".
func (s *scene) wantData(dir, columns string, rows ...string) {
	s.Helper()
	got := s.view(dir)
	if got.columns != columns {
		s.Errorf("%s has the columns %s, want %s", dir, got.columns, columns)
	}
	s.wantLines(dir, got.rows, rows)
}

// readerView is what a reader gets from a directory of Parquet files.
type readerView struct {
	columns string
	rows    []string
	dirs    []string // that contain data files
}

func (s *scene) view(dir string) readerView {
	s.Helper()
	lines := s.sql(fmt.Sprintf(
		"SELECT string_agg(column_name || ' ' || column_type, ', ') FROM (DESCRIBE FROM %s); FROM %[1]s", s.table(dir)))
	return readerView{columns: lines[0], rows: lines[1:], dirs: s.dirs(dir)}
}

// dirs returns the directories below dir that contain data files, relative to it.
func (s *scene) dirs(dir string) (dirs []string) {
	s.Helper()
	for _, path := range s.files(dir) {
		rel, err := filepath.Rel(dir, filepath.Dir(path))
		s.check(err)
		dirs = append(dirs, rel)
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// wantSame checks that a directory has the columns, types, rows and partition directories of an earlier view.
func (s *scene) wantSame(want readerView, dir string) {
	s.Helper()
	s.wantData(dir, want.columns, want.rows...)
	s.wantDirs(dir, want.dirs...)
}

// wantDirs checks the directories that contain data files; "." is dir itself.
func (s *scene) wantDirs(dir string, want ...string) {
	s.Helper()
	s.wantLines("the directories of "+dir, s.dirs(dir), want)
}

// wantText checks the lines of all text files in a directory in any order, with a header for each file that has one.
func (s *scene) wantText(dir string, want ...string) {
	s.Helper()
	var got []string
	for _, path := range s.files(dir) {
		text, err := os.ReadFile(path)
		s.check(err)
		got = append(got, strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")...)
	}
	s.wantLines("the text of "+dir, got, want)
}

func (s *scene) wantLines(of string, got, want []string) {
	s.Helper()
	got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		s.Errorf("%s:\ngot  %q\nwant %q", of, got, want)
	}
}
