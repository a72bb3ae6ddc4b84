package main

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/model"
)

// This file runs and judges the cells of hazards.

// removedRows are the rows that a way is meant to remove.
type removedRows int

const (
	rowsWithKeys removedRows = iota + 1 // the ids 1 and 3, which are in the first two files
	rowsOfFile                          // those of FILE
	allRows                             // those of the dataset
)

// tryHazards tries the rows with some names, or else all.
func tryHazards(t *testing.T, place string, names ...string) {
	site := newHazardSite(t, place, duckdbtest.Program(t).Path)
	for _, h := range hazards {
		if names != nil && !slices.Contains(names, h.name) {
			continue
		}
		t.Run(h.name, func(t *testing.T) {
			want := h.cells(place)
			got := []byte(want)
			t.Cleanup(func() {
				if string(got) != want {
					t.Errorf("got the cells %q, want %q", got, want)
				}
			})
			for i, w := range ways {
				if notTried[want[i]] == "" {
					t.Run(w.name, func(t *testing.T) {
						t.Parallel()
						got[i] = site.try(t, h, w, want[i])
					})
				}
			}
		})
	}
}

// try runs the job of a cell, follows each advice of its message in a dataset of its own, and returns its outcome.
func (site *hazardSite) try(t *testing.T, h hazard, w way, want byte) byte {
	c := site.newTrial(t, h, w)
	r := c.run(c.job)
	outcome, message := outcomeOf(r)
	if outcome != want {
		t.Errorf("%s: got %c, want %c\n%s", c.job, outcome, want, message.Message)
	}
	if outcome == refused {
		if after := c.rows(); !maps.Equal(after, c.before) {
			t.Errorf("the refused job has changed the rows from %v to %v", c.before, after)
		}
	} else {
		c.wantRowsOfJob()
		c.wantKept()
	}
	if outcome == refused || outcome == waits {
		for i := range c.adviceIn(message, c.job) {
			c := site.newTrial(t, h, w)
			c.follow(i)
		}
	}
	return outcome
}

// adviceIn returns the command of a message, and the options that it advises to add to a job.
func (c *trial) adviceIn(message model.Failure, job string) (advice []string) {
	if message.Command != "" {
		advice = append(advice, message.Command)
	} else if wholeCommand.MatchString(message.Message) {
		c.Errorf("the failure lacks the command of its message: %s", message.Message)
	}
	for _, option := range anOption.FindAllString(strings.Replace(message.Message, message.Command, "", 1), -1) {
		switch words, known := advisedOptions[option]; {
		case strings.Contains(job, option):
		case !known:
			c.Errorf("the message names %s, which advisedOptions lacks: %s", option, message.Message)
		case words != "" && !slices.Contains(advice, words):
			advice = append(advice, words)
		}
	}
	return advice
}

// follow takes the advice with an index, and then the first one of each further message, until the job succeeds.
func (c *trial) follow(index int) {
	const maxMessages = 4
	job := c.job
	for range maxMessages {
		outcome, message := outcomeOf(c.run(job))
		if outcome != refused && outcome != waits {
			c.wantRowsOfJob()
			return
		}
		advice := c.adviceIn(message, job)
		if index >= len(advice) {
			c.Fatalf("%s is a dead end: %s", job, message.Message)
		}
		if command, isCommand := strings.CutPrefix(advice[index], "sluice "); isCommand {
			c.succeeds(command)
			c.wantAll(c.rows(), slices.Collect(maps.Keys(c.before)))
		} else {
			job += " " + advice[index]
		}
		index = 0
	}
	c.Errorf("%s: the advice does not end", job)
}

var (
	wholeCommand = regexp.MustCompile(`sluice (repartition|convert|compact|delete) [^-A-Z]`)
	anOption     = regexp.MustCompile(`--[a-z]+(-[a-z]+)*`)
)

// advisedOptions has what a user adds to the job if its message names an option; "" if that is a part of another job.
var advisedOptions = map[string]string{
	"--drop-file-names":      "--drop-file-names",
	"--drop-directory-names": "--drop-directory-names",
	"--file-name-column":     "--file-name-column file",
	"--file-buckets":         "--file-buckets ignore",
	"--allow-loss":           "--allow-loss",
	"--merge-schema":         "--merge-schema",
	"--unique-by":            "--unique-by v",
	"--on-bad-record":        "--on-bad-record rescue --merge-schema",
	"--select":               "",
	"--widen":                "--widen",
	"--spark-table":          "",
	"--out":                  "",
	"--mode":                 "",
	"--type":                 "",
}

// outcomeOf returns the outcome of a job with -o json, and its failure.
func outcomeOf(r result) (byte, model.Failure) {
	var receipt struct{ Failure *model.Failure }
	if json.Unmarshal([]byte(r.stdout), &receipt) != nil || receipt.Failure == nil {
		receipt.Failure = &model.Failure{Message: r.stderr}
	}
	switch warning := aWarning.FindString(r.stdout); {
	case r.code == exitFilesWait:
		return waits, *receipt.Failure
	case r.code != exitDone:
		return refused, *receipt.Failure
	case warning != "":
		return warns, model.Failure{Message: warning}
	}
	return passes, model.Failure{}
}

var aWarning = regexp.MustCompile(`"severity": ?"warning",\s*"text": ?".*`)

func (c *trial) succeeds(line string) {
	c.Helper()
	if r := c.run(line); r.code != exitDone {
		c.Fatalf("%s: exit code %d\n%s", line, r.code, r.stderr)
	}
}

// isRemoved reports whether the job is meant to remove a stored row.
func (c *trial) isRemoved(row string) bool {
	switch file := c.before[row].path; {
	case c.alsoReads != "" && file == c.file: // it is an input, too
		return false
	case c.where != "":
		return row == "old3" || row == "old4"
	case c.removes == rowsWithKeys:
		return row == "old1" || row == "old3"
	case c.removes == rowsOfFile:
		return file == c.file
	default:
		return c.removes == allRows && strings.HasPrefix(file, c.dataset+"/")
	}
}

// wantRowsOfJob checks that the job has lost no row, and has removed and added those that it is meant to.
func (c *trial) wantRowsOfJob() {
	c.Helper()
	want := slices.DeleteFunc(slices.Collect(maps.Keys(c.before)), c.isRemoved)
	if c.adds {
		want = append(want, c.added...)
	}
	c.wantAll(c.rows(), want)
}

func (c *trial) wantAll(rows map[string]storedAs, want []string) {
	c.Helper()
	slices.Sort(want)
	if got := slices.Sorted(maps.Keys(rows)); !slices.Equal(got, want) {
		c.Errorf("%s: got the rows %q, want %q", c.job, got, want)
	}
}

// wantKept checks that the stored rows still have what the hazard is about, and that new rows have the protection which
// all rows that they replace had.
func (c *trial) wantKept() {
	c.Helper()
	var replaced []string
	for row, old := range c.before {
		if c.isRemoved(row) {
			replaced = append(replaced, old.protection)
		}
	}
	slices.Sort(replaced)
	replaced = slices.Compact(replaced)
	for row, now := range c.rows() {
		old, isOld := c.before[row]
		switch {
		case isOld && c.stays != nil && c.stays(old) != "" && c.stays(now) != c.stays(old):
			c.Errorf("%s: the row %s has moved from %v to %v", c.job, row, old, now)
		case !isOld && len(replaced) == 1 && now.protection != replaced[0]:
			c.Errorf("%s: the row %s is in %v, but replaces rows with the protection %q", c.job, row, now, replaced[0])
		}
	}
}
