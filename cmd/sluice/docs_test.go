package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// docsPath is the reference of the command line. The program writes all of it.
const docsPath = "../../docs/reference/commands.md"

const docsPage = `# Command line reference

Written by ` + "`go test ./cmd/sluice -run TestDocs -rewrite`" + `; do not edit. [cli.md](cli.md) explains how the commands work together.

## Environment variables

%s
## Keys of the job file

%s
## Commands

` + "`sluice completion SHELL`" + ` prints a completion script for bash, zsh, fish or powershell.

%s`

func TestDocsSayWhatTheProgramSays(t *testing.T) {
	want := fmt.Sprintf(docsPage, docsEnvironment(), docsKeys(t), docsVerbs(t))
	page, err := os.ReadFile(docsPath)
	if err == nil && want == string(page) {
		return
	}
	if !*rewrite {
		t.Fatalf("%s differs from the help of the program (%v): go test ./cmd/sluice -run TestDocs -rewrite", docsPath, err)
	}
	if err := os.WriteFile(docsPath, []byte(want), 0o644); err != nil {
		t.Fatal(err)
	}
}

func testRoot() *cobra.Command {
	return newApp(nil, nil, nil, func(string) string { return "" }).newRoot()
}

// docsKeys is the table of the job file's keys, in the words of the flags.
func docsKeys(t *testing.T) string {
	c, _, err := testRoot().Find([]string{"repartition"})
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.WriteString("| key | meaning |\n|---|---|\n| `input` | list of files, directories and globs to read |\n")
	stages := map[string]string{ // no flags of repartition
		"inputs": "in place of `input`: the datasets that `stages` read, by the name of their table",
		"stages": "programs that compute the rows of the output: `name`, `input`, `sql` or `exec` with `columns`, `by`, `n`, `whole`",
	}
	for _, key := range jobKeys() {
		if key == "input" {
			continue
		}
		if text, ok := stages[key]; ok {
			fmt.Fprintf(&b, "| `%s` | %s |\n", key, text)
			continue
		}
		_, text := pflag.UnquoteUsage(c.Flags().Lookup(flagOf(key)))
		fmt.Fprintf(&b, "| `%s` | %s |\n", key, text)
	}
	return b.String()
}

func docsEnvironment() string {
	var b strings.Builder
	b.WriteString("| variable | flag |\n|---|---|\n| `SLUICE_TOKEN` | the token itself, where `--token-file` is not given |\n")
	b.WriteString("| `SLUICE_DEFAULT_KEY` | `--key` of `repartition`, `run`, `plan` and `submit`, where the job file has no `key` either |\n")
	c := testRoot()
	seen := map[string]bool{}
	add := func(f *pflag.Flag) {
		if v, ok := envFlags[f.Name]; ok && !seen[v] {
			seen[v] = true
			fmt.Fprintf(&b, "| `%s` | `--%s` |\n", v, f.Name)
		}
	}
	for _, sub := range append(c.Commands(), c) {
		sub.LocalFlags().VisitAll(add)
	}
	return b.String()
}

// docsVerbs is the help of every verb.
func docsVerbs(t *testing.T) string {
	var b strings.Builder
	var visit func(path []string, c *cobra.Command)
	visit = func(path []string, c *cobra.Command) {
		for _, sub := range c.Commands() {
			if !sub.IsAvailableCommand() || sub.Name() == "completion" {
				continue
			}
			p := append(append([]string(nil), path...), sub.Name())
			if sub.HasAvailableSubCommands() {
				visit(p, sub)
				if sub.Example == "" { // it only groups the others
					continue
				}
			}
			var out bytes.Buffer
			a := newApp(nil, &out, &out, func(string) string { return "" })
			if code := a.execute(t.Context(), append(p, "--help")); code != 0 {
				t.Fatalf("%v --help: exit code %d", p, code)
			}
			fmt.Fprintf(&b, "### sluice %s\n\n```\n%s```\n\n", strings.Join(p, " "), out.String())
		}
	}
	visit(nil, testRoot())
	return strings.TrimSuffix(b.String(), "\n")
}

func TestHelpListsTheVerbs(t *testing.T) {
	if out := must(t, "--help"); !strings.Contains(out, "completion") || !strings.Contains(out, "repartition") {
		t.Errorf("got %s, want help with the commands completion and repartition", out)
	}
}

func TestEveryFlagIsExplained(t *testing.T) {
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		if c.Short == "" {
			t.Errorf("%s says nothing about itself", c.CommandPath())
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Usage == "" {
				t.Errorf("%s --%s says nothing about itself", c.CommandPath(), f.Name)
			}
		})
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(testRoot())
}

func TestVersion(t *testing.T) {
	out := must(t, "version")
	if !strings.HasPrefix(out, "sluice ") || strings.Count(out, "\n") != 1 {
		t.Errorf("got %q, want one line that begins with sluice", out)
	}
	if flag := must(t, "--version"); flag != out {
		t.Errorf("--version prints %q", flag)
	}
}

// TestHelpFitsATerminal limits the lines of all help texts to 80 columns.
func TestHelpFitsATerminal(t *testing.T) {
	for _, line := range append(strings.Split(docsVerbs(t), "\n"), strings.Split(must(t, "--help"), "\n")...) {
		if len(line) > usageWidth {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
}
