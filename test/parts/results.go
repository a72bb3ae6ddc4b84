package main

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const module = "github.com/sluice-engine/sluice"

type outcome int

const (
	passed outcome = iota
	failed
	skipped
)

// result is that of a test, of a subtest, or of a step that has no tests.
type result struct {
	// place is the directory of a Go package, or the module of a Python test.
	place, name string
	seconds     float64
	outcome     outcome
	detail      string // the output of a failure, or the reason of a skip
	reported    bool   // a JUnit file has the failure
}

func (r result) String() string { return strings.TrimSpace(r.place + " " + r.name) }

// junitCase is an element testcase as gotestsum, pytest and Node.js write it.
type junitCase struct {
	Class   string         `xml:"classname,attr"`
	Name    string         `xml:"name,attr"`
	Seconds float64        `xml:"time,attr"`
	Failure []junitMessage `xml:"failure"`
	Error   []junitMessage `xml:"error"`
	Skipped []junitMessage `xml:"skipped"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// progressLine matches the lines with which go test frames the output of a test.
var progressLine = regexp.MustCompile(`(?m)^\s*(===|---) [A-Z]+:? .*\n?`)

// logEntry matches the beginning of a text that a Go test has logged.
var logEntry = regexp.MustCompile(`(?m)^\s*\w+\.go:\d+: `)

// lastEntry returns the end of the output of a skipped test, which is the reason.
func lastEntry(output string) string {
	if entries := logEntry.FindAllStringIndex(output, -1); len(entries) > 0 {
		return output[entries[len(entries)-1][0]:]
	}
	return output
}

func (c junitCase) result() result {
	r := result{place: strings.TrimPrefix(c.Class, module+"/"), name: c.Name, seconds: c.Seconds}
	if faults := slices.Concat(c.Failure, c.Error); len(faults) > 0 {
		r.outcome, r.detail = failed, faults[0].Text
		r.reported = true
	} else if len(c.Skipped) > 0 {
		r.outcome, r.detail = skipped, lastEntry(c.Skipped[0].Message)
	}
	r.detail = strings.TrimSpace(progressLine.ReplaceAllString(r.detail, ""))
	return r
}

// readReports returns the results in the JUnit files of a directory.
func readReports(dir string) (all []result, _ error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.xml"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		results, err := parseReport(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, results...)
	}
	return all, nil
}

// parseReport finds the cases at any depth, because the writers nest their suites differently.
func parseReport(text string) (all []result, _ error) {
	d := xml.NewDecoder(strings.NewReader(text))
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "testcase" {
			var c junitCase
			if err := d.DecodeElement(&c, &start); err != nil {
				return nil, err
			}
			all = append(all, c.result())
		}
	}
}

// missing returns a failure for each Go test of a part that has no result, as after a wrong selection or a crash.
func missing(tests []test, p part, results []result) (all []result) {
	ran := map[string]bool{}
	for _, r := range results {
		ran[r.String()] = true
	}
	for _, t := range tests {
		r := result{place: path.Dir(t.file), name: t.name, outcome: failed, detail: "the test did not run"}
		// An example without an expected output is only compiled.
		optional := t.name == "" || strings.HasPrefix(t.name, "Example")
		if !t.isIn(p.names()) || optional || ran[r.String()] {
			continue
		}
		if t.isCompiled(runtime.GOOS, runtime.GOARCH, p) || !runsAnywhere(t) {
			all = append(all, r)
		}
	}
	return all
}

// writeVerdicts writes a JUnit file with the failures that no other file has, so that readers of these files find them.
func writeVerdicts(file string, results []result) error {
	var suite struct {
		XMLName  xml.Name    `xml:"testsuite"`
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	for _, r := range results {
		if r.outcome == failed && !r.reported {
			suite.Cases = append(suite.Cases, junitCase{Class: r.place, Name: r.name, Failure: []junitMessage{{Text: r.detail}}})
		}
	}
	suite.Name, suite.Tests = "parts", len(suite.Cases)
	suite.Failures = suite.Tests
	text, err := xml.MarshalIndent(suite, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o666)
}
