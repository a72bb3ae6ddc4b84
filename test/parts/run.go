package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var errFailed = errors.New("a part has failed")

// runner runs the steps of parts in a checkout.
type runner struct {
	root  string
	tests func() ([]test, error)
	out   io.Writer
}

func (r *runner) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(r.out, format, args...) // the exit code does not depend on the output
}

// runAll runs the parts with these names, or the whole release check. It returns errFailed if one of them has failed.
func (r *runner) runAll(names []string) error {
	if slices.Equal(names, []string{"list"}) {
		for _, p := range parts {
			r.printf("%-16s %s\n", p.name, p.subject)
		}
		return nil
	}
	var chosen []part
	for _, name := range names {
		p, ok := partNamed(name)
		if !ok {
			return fmt.Errorf("there is no part %q: make release-check PART=list names them", name)
		}
		chosen = append(chosen, p)
	}
	if len(names) == 0 {
		chosen = slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return p.name == gate })
	}
	var lines []string
	var failure error
	for _, p := range chosen {
		commit, began := r.commit(), time.Now()
		results, err := r.run(p)
		if err != nil {
			return err
		}
		if count(results, failed) > 0 {
			failure = errFailed
		}
		line := lastLine(p.name, commit, results, time.Since(began))
		r.printf("%s\n%s\n", details(results), line)
		lines = append(lines, line)
	}
	if len(lines) > 1 {
		r.printf("\n== all parts\n%s\n", strings.Join(lines, "\n"))
	}
	return failure
}

func (r *runner) commit() string {
	out, err := exec.Command("git", "-C", r.root, "describe", "--always", "--dirty", "--exclude=*").Output()
	if err != nil {
		return "an unknown commit"
	}
	return strings.TrimSpace(string(out))
}

// run runs the steps of a part. Their JUnit files stay in bin/reports/PART.
func (r *runner) run(p part) (all []result, _ error) {
	text, err := os.ReadFile(filepath.Join(r.root, skipsFile))
	if err != nil {
		return nil, err
	}
	permitted := parseSkips(string(text))
	reports := filepath.Join(r.root, "bin", "reports", p.name)
	if err := os.RemoveAll(reports); err != nil {
		return nil, err
	}
	tests, err := r.tests() // after the removal, so that a file that cannot be parsed leaves no old results
	if err != nil {
		return nil, err
	}
	var background chan []result
	var backgroundOutput bytes.Buffer
	for i, targets := range p.steps {
		if i == 1 && p.background != "" {
			background = make(chan []result, 1)
			go func() { background <- r.step(&backgroundOutput, reports, p.background, "nice", "-n", "19", "make") }()
		}
		command := []string{"make"}
		if strings.Contains(targets, " ") {
			command = append(command, sideBySide()...)
		}
		all = append(all, r.step(r.out, reports, targets, command...)...)
	}
	if background != nil {
		all = append(all, <-background...)
		r.printf("%s", &backgroundOutput)
	}
	all = slices.DeleteFunc(all, inOtherPart)
	for i := range all {
		all[i] = permitted.judge(all[i])
	}
	all = append(all, missing(tests, p, all)...)
	return all, writeVerdicts(filepath.Join(reports, "parts.xml"), all)
}

// sideBySide returns the options with which make runs two targets at a time. The make of macOS cannot keep their output
// apart, so it runs one after the other.
func sideBySide() []string {
	if exec.Command("make", "--output-sync=target", "--version").Run() != nil {
		return nil
	}
	return []string{"--jobs=2", "--output-sync=target"}
}

// step runs targets of make, and returns the results of their tests. The step itself counts as a test if it has none,
// or if it fails for another reason than a test.
func (r *runner) step(out io.Writer, reports, targets string, command ...string) []result {
	began := time.Now()
	own := result{name: "make " + targets}
	_, _ = fmt.Fprintf(out, "\n== %s\n", own)

	reports = filepath.Join(reports, strings.ReplaceAll(targets, " ", "+"))
	args := slices.Concat(command[1:], []string{"--keep-going", "--no-print-directory", "REPORTS=" + reports,
		"GOTESTFLAGS=-count=1 " + os.Getenv("GOTESTFLAGS")}, strings.Fields(targets))
	cmd := exec.Command(command[0], args...)
	cmd.Dir = r.root
	cmd.Stdout, cmd.Stderr = out, out
	// Property tests have the same values in each run. `make properties` finds new ones.
	cmd.Env = append(os.Environ(), "SLUICE_PROPERTY_SEED="+cmp.Or(os.Getenv("SLUICE_PROPERTY_SEED"), "1"))
	err := os.MkdirAll(reports, 0o777)
	if err == nil {
		err = cmd.Run()
	}
	_, _ = fmt.Fprintf(out, "== %s took %.0f s\n", own, time.Since(began).Seconds())

	results, readErr := readReports(reports)
	if err = errors.Join(err, readErr); err != nil && count(results, failed) == 0 {
		own.outcome, own.detail = failed, err.Error()
	}
	if own.outcome == failed || len(results) == 0 {
		results = append(results, own)
	}
	return results
}
