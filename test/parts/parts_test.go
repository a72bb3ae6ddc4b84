//sluice:part gate

package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func read(file string) string { return string(must(os.ReadFile(filepath.Join("..", "..", file)))) }

func TestEveryTestBelongsToAPart(t *testing.T) {
	steps := map[string]bool{"unit.test": true}
	for _, p := range parts {
		for _, target := range strings.Fields(strings.Join(p.steps, " ")) {
			steps[target] = true
		}
	}
	tests, err := findTests(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	if len(tests) < 1000 {
		t.Fatalf("only %d tests were found", len(tests))
	}
	byName := map[string]test{}
	for _, found := range tests {
		if len(found.parts) == 0 {
			t.Errorf("%s belongs to no part: add a line sluice:part NAME (go doc ./parts)", found)
		} else if found.name != "" && !runsAnywhere(found) {
			t.Errorf("%s runs nowhere: its name or its line go:build excludes it from its parts", found)
		}
		for _, name := range found.parts {
			if step := string(found.kind) + "." + name; !steps[step] {
				t.Errorf("%s names the part %s, but no part in parts.go has the step %s", found, name, step)
			}
		}
		// One pattern selects the tests of all packages.
		key := string(found.kind) + found.name
		if other, ok := byName[key]; ok && found.name != "" && !slices.Equal(other.parts, found.parts) {
			t.Errorf("%s and %s are in different parts: rename one of them", other, found)
		}
		byName[key] = found
	}
}

func TestEachListedSkipIsInATest(t *testing.T) {
	for _, reason := range parseSkips(read(skipsFile)) {
		if err := exec.Command("grep", "-rqF", "--include=*_test.go", "--include=test_*.py", "--exclude-dir=.*v*",
			"--exclude-dir=node_modules", "-e", reason, "../..").Run(); err != nil {
			t.Errorf("%s lists %q, which no test states: %v", skipsFile, reason, err)
		}
	}
}

func TestDocsAndWorkflowNameEveryPart(t *testing.T) {
	docs := read("docs/internals/contributing.md")
	var want []string
	for _, p := range parts {
		if p.name == gate {
			continue
		}
		want = append(want, p.name)
		if !strings.Contains(docs, "`"+p.name+"`") {
			t.Errorf("contributing.md does not state when to run the part %s", p.name)
		}
	}
	matrix := regexp.MustCompile(`part: \[([^]]*)]`).FindStringSubmatch(read(".github/workflows/checks.yml"))
	if got := strings.Fields(strings.ReplaceAll(matrix[1], ",", " ")); !slices.Equal(got, want) {
		t.Errorf("the workflow runs the parts %s, want %s", got, want)
	}
}

func TestDirectivesSelectTests(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"a/a_test.go": "package a\nfunc TestShort() {}\nfunc TestLong() {\n" +
			`testpart.Only(t, "faults", "race") }` + "\nfunc Testify() {}\nfunc TestMain() {}",
		"a/testdata/b_test.go":   "not Go",
		"test/a_test.go":         "//sluice:part e2e\n\npackage a\nfunc TestA() {}\n//sluice:part gate\nfunc TestB() {}",
		"test/b/b_test.go":       "package b\n//sluice:part e2e\nfunc TestC() {}\nfunc TestInNoPart() {}",
		"python/tests/test_a.py": "# sluice:part python\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	tests := must(findTests(files))
	for command, want := range map[string]string{
		"unit test":      "-skip ^(TestLong)$ ./...",
		"unit test race": "-skip ^()$ ./...",
		"unit faults":    "-run ^(TestLong)$ ./a",
		"e2e e2e":        "-run ^(TestA|TestC)$ ./. ./b",
		"e2e gate":       "-run ^(TestB)$ ./.",
		"python python":  "tests/test_a.py",
		"e2e test":       "",
	} {
		words := strings.Fields(command)
		if got, err := arguments(tests, kind(words[0]), words[1:]); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", command, got, err, want)
		}
	}
}

func TestDirectivesWithoutAnEffectAreRefused(t *testing.T) {
	for _, comment := range []string{"// sluice:part e2e", "//sluice:parts e2e", "//sluice:part e2e\n",
		"//sluice:part e2e\n//sluice:part race"} {
		if _, err := goTests(e2e, "a_test.go", "package a\n"+comment+"\nfunc TestA() {}"); err == nil {
			t.Errorf("%q is accepted, want an error", comment)
		}
	}
	for _, code := range []string{"//sluice:part slow\nfunc TestA() {}", `func TestA() { f(); testpart.Only(t, "slow") }`,
		`func helper() { testpart.Only(t, "slow") }`, `func TestA() { testpart.Only(t, name) }`} {
		if _, err := goTests(unit, "a_test.go", "package a\n"+code); err == nil {
			t.Errorf("%q is accepted in a unit test, want an error", code)
		}
	}
}

func TestASecondDirectiveInPythonIsRefused(t *testing.T) {
	text := "# sluice:part test\ndef test_a(): pass\n# sluice:part python\ndef test_b(): pass\n"
	if _, err := findTests(fstest.MapFS{"python/test_a.py": {Data: []byte(text)}}); err == nil {
		t.Error("the file is accepted, want an error")
	}
}

func TestConstraintsThatNoPartMeets(t *testing.T) {
	for _, c := range []struct {
		file, constraint, part string
		runs                   bool
	}{
		{"a_test.go", "linux && integration", "faults", false},
		{"a_test.go", "race", "faults", false},
		{"a_test.go", "race", "test", true},
		{"a_test.go", "portable", "test", true},
		{"a_test.go", "plantedbugs", "faults", true},
		{"a_darwin_test.go", "!portable", "test", true},
		{"a_darwin_test.go", "!portable", "faults", false},
		{"a_windows_test.go", "!portable", "test", false},
	} {
		text := "//go:build " + c.constraint + "\n\npackage a\n" + `func TestA() { testpart.Only(t, "` + c.part + `") }`
		if got := runsAnywhere(must(goTests(unit, c.file, text))[0]); got != c.runs {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// TestAPartReportsEveryFault runs the part clouds with a Makefile whose step writes a report and ends with a code.
func TestAPartReportsEveryFault(t *testing.T) {
	const (
		begin = `<testcase classname="` + module + `/test/clouds" name=`
		good  = begin + `"TestA" time="1"/>`
	)
	skip := func(why string) string { return `"TestB"><skipped message="` + why + `"/></testcase>` }
	for name, c := range map[string]struct{ cases, code, want string }{
		"passed":      {good, "0", "1 passed, 0 failed, 0 skipped"},
		"failed":      {begin + `"TestA"><failure>wrong</failure></testcase>`, "1", "0 passed, 1 failed, 0 skipped"},
		"listed skip": {good + begin + skip("no AVX2"), "0", "1 passed, 0 failed, 1 skipped"},
		"other skip":  {good + begin + skip("no Java"), "0", "1 passed, 1 failed, 0 skipped"},
		"listed text before another skip": {good + begin + skip(" a_test.go:1: no AVX&#xA; a_test.go:2: later"), "0",
			"1 passed, 1 failed, 0 skipped"},
		"skipped as a test of another part": {
			begin + `"TestA"><skipped message="belongs to the part slow"/></testcase>` + begin + `"TestB"/>`, "0",
			"1 passed, 1 failed, 0 skipped"},
		"failed step":     {good, "1", "1 passed, 1 failed, 0 skipped"},
		"test is missing": {begin + `"TestC"/>`, "0", "1 passed, 1 failed, 0 skipped"},
		"damaged report":  {good + "<", "0", "0 passed, 2 failed, 0 skipped"},
	} {
		root := t.TempDir()
		if err := os.CopyFS(root, fstest.MapFS{
			skipsFile:  {Data: []byte("# no Java\n\nno AVX\n")},
			"report":   {Data: []byte("<testsuites><testsuite>" + c.cases + "</testsuite></testsuites>")},
			"Makefile": {Data: []byte("e2e.clouds:\n\t@cp report $(REPORTS)/a.xml; exit " + c.code + "\n")},
		}); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		r := &runner{root: root, out: &out, tests: func() ([]test, error) {
			return goTests(e2e, "test/clouds/a_test.go", "package a\n//sluice:part clouds\nfunc TestA() {}")
		}}
		err := r.runAll([]string{"clouds"})
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		last := lines[len(lines)-1]
		if !strings.HasPrefix(last, "clouds at ") || !strings.Contains(last, c.want) ||
			errors.Is(err, errFailed) == strings.Contains(c.want, " 0 failed") {
			t.Errorf("%s: got %v and\n%s\nwant %q in the last line", name, err, &out, c.want)
		}
		reports := filepath.Join(root, "bin", "reports", "clouds")
		ofStep, _ := readReports(filepath.Join(reports, "e2e.clouds")) // one is damaged
		n := count(ofStep, failed) + count(must(readReports(reports)), failed)
		if !strings.Contains(c.want, fmt.Sprintf(" %d failed", n)) {
			t.Errorf("%s: the JUnit files have %d failures, want %s", name, n, c.want)
		}
	}
}

func TestDescendantsIncludeGrandchildren(t *testing.T) {
	shell := exec.CommandContext(t.Context(), "sh", "-c", "sleep 600 & echo $!; wait")
	out := must(shell.StdoutPipe())
	var sleeper int
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	must(fmt.Fscan(out, &sleeper))
	found := descendants(os.Getpid())
	if err := errors.Join(must(os.FindProcess(sleeper)).Kill(), shell.Wait()); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(found, sleeper) || !slices.Contains(found, shell.Process.Pid) {
		t.Errorf("found %v, want %d and %d", found, shell.Process.Pid, sleeper)
	}
}
