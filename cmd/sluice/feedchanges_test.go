package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file changes what the jobs of TestFeeds have read or written, and repairs the mart as a user would.

// feedAppend is an append that has succeeded.
type feedAppend struct {
	files   []*feedFile
	args    []string   // without the key and the options
	key     []string   // the flag and its value; nil without a key
	options [][]string // those that refusals have named
}

// change may change a landed file, and may remove a partition. The read list has the present names of all files.
func (r *feedRun) change() {
	if !r.changing || !r.hasRows {
		return
	}
	if len(r.landed) > 0 && r.events.IntN(2) == 0 {
		r.changeFile()
	}
	if r.layout[0] == "--partition-by" && r.events.IntN(2) == 0 {
		r.removePartition()
	}
}

// commandIn returns the arguments of the first command of a message; nil if it has none.
func (r *feedRun) commandIn(message string) []string {
	for line := range strings.Lines(message) {
		if m := printedCommand.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			return (&scene{T: r.T}).words(m[1] + m[2])
		}
	}
	return nil
}

// succeed runs a job that must not be refused.
func (r *feedRun) succeed(args []string) {
	if why := r.job(args); why != "" {
		r.Fatalf("the command that repairs the dataset is refused: %s", why)
	}
}

// followRefusal runs a job that has to be refused, and then the command of the message, which must have an option.
func (r *feedRun) followRefusal(args []string, option string) {
	why := r.job(args)
	command := r.commandIn(why)
	if !slices.Contains(command, option) {
		r.Fatalf("got the refusal %q, want one with a command with %s", why, option)
	}
	r.succeed(command)
}

// changeFile gives a landed file another version: a row has another id, or the file has one more row.
func (r *feedRun) changeFile() {
	i := r.events.IntN(len(r.landed))
	file := r.files[i] // all files have landed, in their order
	if file.numRows == 0 {
		return
	}
	grows := (r.format == feedCSV || r.format == feedLines) && r.events.IntN(3) > 0
	row, event := r.events.IntN(file.numRows), "corrections"
	if grows {
		for k := range file.columns {
			c := &file.columns[k]
			c.cells = append(c.cells, c.cells[0])
		}
		row, event = file.numRows, "growths"
		file.numRows++
	}
	r.numChanges++
	file.columns[0].cells[row] = wholeCell(100 + r.numChanges)
	r.counts[event]++
	if slices.ContainsFunc(r.options, func(o []string) bool { return o[0] == "--widen" }) {
		r.counts["changes of "+r.format+" after --widen"]++
	}
	r.record("# %s changes: row %d of %d has the new id %d", r.landed[i], row+1, file.numRows, 100+r.numChanges)

	content, err := r.content(file)
	r.must(err)
	if strings.HasSuffix(r.landed[i], ".gz") {
		content = r.compress(content)
	}
	before, err := os.Stat(r.landed[i])
	r.must(err)
	writeFile(r.T, r.landed[i], string(content))
	if after, err := os.Stat(r.landed[i]); err == nil && after.ModTime().Equal(before.ModTime()) {
		r.must(os.Chtimes(r.landed[i], time.Time{}, before.ModTime().Add(-time.Second))) // the clock is coarse
	}
	if grows && r.events.IntN(2) == 0 {
		r.landed[i] = r.rename(r.landed[i])
		r.counts["rotations"]++
	}
	r.followRefusal(r.collection(), "--as-they-are")
}

// removePartition removes a directory of the mart, and loads its rows again.
func (r *feedRun) removePartition() {
	column := "shop"
	if r.layout[1] != column {
		column = "created_day"
	}
	rows := r.rows("mart")
	quoted := rows[oneOf(r.events, slices.Sorted(maps.Keys(rows))...)][column]
	value, _ := strconv.Unquote(quoted) // empty for null
	dir := filepath.Join("mart", column+"="+cmp.Or(value, "__HIVE_DEFAULT_PARTITION__"))
	r.record("$ rm -r %s", dir)
	r.must(os.RemoveAll(dir))
	where := fmt.Sprintf("%s = '%s'", column, value)
	if value == "" {
		where = column + " is null"
	}
	if len(r.landed) > 0 {
		r.succeed(append(r.collection(), "--again", "--where", where))
		r.counts["rereads"]++
		return
	}
	if column != "shop" { // an append selects rows, which lack the column of the directory
		where = fmt.Sprintf("created >= '%[1]s 00:00:00' and created <= '%[1]s 23:59:59'", value)
		if value == "" {
			where = "created is null"
		}
	}
	r.appendAgain(where, func(file *feedFile) bool {
		return slices.ContainsFunc(file.columns[0].cells, func(id cell) bool { return rows[id.truth][column] == quoted })
	})
}

// appendAgain repeats the appends with a file that has lost rows. Jobs without a key select the rows with a condition.
// They run last, because a partition that they have filled counts as present for every key.
func (r *feedRun) appendAgain(where string, hasLostRows func(*feedFile) bool) {
	jobs := slices.DeleteFunc(slices.Clone(r.appends),
		func(job feedAppend) bool { return !slices.ContainsFunc(job.files, hasLostRows) })
	for _, job := range jobs {
		if job.key != nil {
			why := r.job(slices.Concat(job.args, job.key, slices.Concat(job.options...)))
			if !slices.Contains(r.commandIn(why), "--refill") {
				r.Fatalf("got the refusal %q, want one with a command with --refill", why)
			}
			// A later job can have changed a type, which is a further refusal with its own advice.
			r.add(slices.DeleteFunc(r.commandIn(why), func(arg string) bool { return arg == "-o" || arg == "json" }), false)
			r.counts["refills"]++
		}
	}
	for _, job := range jobs {
		if job.key == nil {
			r.add(slices.Concat(job.args, []string{"--where", where}), false)
		}
	}
}
