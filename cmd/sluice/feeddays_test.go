package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file writes a feed of TestFeeds to a directory for each day.

// playDays writes each file to its own directory below days, and runs the commands of the warnings. The feed has one
// source, so the advice to read a file in the form of the other days is always right.
func (r *feedRun) playDays() {
	r.counts["days"]++
	described := r.events.IntN(2) == 0
	open := map[string]bool{} // the columns of warnings without a command
	files := r.days()
	for i, file := range files {
		day := fmt.Sprintf("batch=%d", i+1)
		args := []string{"repartition", r.put(filepath.Join("daily", day), file), "--out", "days/" + day, "--no-shuffle"}
		if described && i == 0 {
			args = []string{"repartition", "daily", "--out", "days", "--partition-by", "batch"}
			r.counts["described days"]++
		}
		if why := r.job(args); why != "" {
			r.Fatalf("the job of a day is refused: %s", why)
		}
		r.followWarnings(open)
	}
	r.checkDays(files, open)
}

// days returns the files with rows, and of their columns those with a value in each file.
//
// An empty file has no types: without a dataset JSON is refused, and the columns of CSV are text. And a day is compared
// with one other part only. If that part has no value in a column, a difference from the other days gets no warning, or
// one whose command fails for these days.
func (r *feedRun) days() (files []*feedFile) {
	filled := map[string]int{} // the number of files, by column
	for _, file := range r.files {
		if file.numRows == 0 {
			continue
		}
		day := *file
		files = append(files, &day)
		for _, c := range file.columns {
			if slices.ContainsFunc(c.cells, func(v cell) bool { return v.truth != "" && v.truth != "[]" }) {
				filled[c.name]++
			}
		}
	}
	for _, day := range files {
		day.columns = slices.DeleteFunc(slices.Clone(day.columns),
			func(c feedColumn) bool { return filled[c.name] < len(files) })
	}
	return files
}

var columnOfWarning = regexp.MustCompile(`column "(\w+)"`)

// followWarnings runs each command in the warnings of the last job once, in their order. It adds the columns of the
// other warnings to open.
func (r *feedRun) followWarnings(open map[string]bool) {
	var commands [][]string
	for _, note := range r.notes {
		if !strings.HasPrefix(note, "warning:") {
			continue
		}
		command := r.commandIn(note)
		if m := columnOfWarning.FindStringSubmatch(note); m != nil && command == nil {
			open[m[1]] = true
		}
		if command != nil && !slices.ContainsFunc(commands, func(c []string) bool { return slices.Equal(c, command) }) {
			commands = append(commands, command)
		}
	}
	for _, command := range commands {
		r.succeed(command)
		r.counts["repairs of days"]++
	}
}

// checkDays checks that the days have all rows with true values, and one type for each column that is not open.
func (r *feedRun) checkDays(files []*feedFile, open map[string]bool) {
	paths, err := filepath.Glob("days/batch=*/*.parquet")
	r.must(err)
	rows, types := feedRows{}, map[string]string{}
	for _, path := range paths {
		own := map[string]string{}
		r.must(rows.addFile(r.Context(), "days", strings.TrimPrefix(path, "days/"), own))
		for leaf, t := range own {
			column, _, _ := strings.Cut(leaf, ".")
			if other := types[leaf]; other != "" && other != t && !open[column] {
				r.Errorf("%s is %s in %s, and %s in another day", leaf, t, path, other)
			}
			types[leaf] = t
		}
	}
	numRows := 0
	for _, file := range files {
		numRows += file.numRows
		for row, id := range file.columns[0].cells {
			for _, c := range file.columns {
				v := rows[id.truth][c.name]
				converted := r.unsteady[c.name] && isPrinted(v, c.cells[row].truth) // to text, by a command
				if !converted && !r.isTrue(c.name, c.cells[row], v) {
					r.Errorf("row %s: its day has %s for %s, want %s", id.truth, v, c.name, c.cells[row].truth)
				}
			}
		}
	}
	if len(rows) != numRows {
		r.Errorf("the days have %d rows, want %d", len(rows), numRows)
	}
}
