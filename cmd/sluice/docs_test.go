package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/lists"
)

// docsPath is the reference of the command line. The program writes all of it.
const docsPath = "../../docs/reference/commands.md"

const docsPage = `# Command line reference

Written by ` + "`go test ./cmd/sluice -run TestDocs -rewrite`" + `; do not edit. [Jobs](../reference/jobs.md) explains how the
commands work together.

## Commands

Each command has its own flags, and links to the [subjects](#flags-by-subject) of its other flags.
` + "`-h` shows the common flags of a command, and `--help` all of them; `sluice help repairs` and `sluice help tuning`\ndescribe the rare ones. `sluice completion SHELL`" + ` prints a completion script for bash, zsh, fish or powershell.

%s## Flags by subject

%s## Keys of the job file

%s
## Environment variables

%s`

func TestDocsSayWhatTheProgramSays(t *testing.T) {
	commands := docsCommands(testRoot())
	want := fmt.Sprintf(docsPage, docsVerbs(commands), docsSubjects(commands), docsKeys(t), docsEnvironment())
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

// docsKeys lists the keys of the job file.
func docsKeys(t *testing.T) string {
	c, _, err := testRoot().Find([]string{"repartition"})
	if err != nil {
		t.Fatal(err)
	}
	withoutFlag := map[string]string{
		"input":          "the files, directories and patterns to read",
		"inputs":         "in place of `input`, the datasets that `stages` read, by the name of their table",
		"new_input":      "the one of several `inputs` of which `stages` [read only the new files](../guides/queries.md#load-only-new-files); it implies `new`",
		"stages":         "the [queries or commands](../guides/queries.md#several-queries) that compute the rows of the output",
		"matching":       "with `mode: delete`, the file with the keys of the [rows to remove](../guides/delete-and-upsert.md#delete-rows)",
		"remove_orphans": "with `mode: compact`, the age of the [orphan files](../guides/compact-and-keep.md#remove-orphan-files) to remove",
	}
	var b strings.Builder
	var keys []string
	for _, key := range slices.Sorted(slices.Values(jobKeys())) {
		if text, ok := withoutFlag[key]; ok {
			fmt.Fprintf(&b, "- `%s`: %s\n", key, text)
			continue
		}
		if c.Flags().Lookup(flagOf(key)) == nil {
			t.Errorf("the key %s is no flag of repartition: describe it in docsKeys", key)
		}
		keys = append(keys, "`"+key+"`")
	}
	fmt.Fprintf(&b, "\nThese keys have the meaning of the flags of `repartition`: %s.\n", strings.Join(keys, ", "))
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

// docsCommands returns the commands below parent, except those that only group others.
func docsCommands(parent *cobra.Command) []*cobra.Command {
	var commands []*cobra.Command
	for _, c := range parent.Commands() {
		if !c.IsAvailableCommand() || c.Name() == "completion" {
			continue
		}
		if !c.HasAvailableSubCommands() || c.HasExample() {
			commands = append(commands, c)
		}
		commands = append(commands, docsCommands(c)...)
	}
	return commands
}

// flagUse is one meaning of a flag, with the commands in which the flag has it.
type flagUse struct {
	syntax, text string
	verbs        []string
}

// subjectOfJobs is the subject of the main flags of repartition, which several commands have.
const subjectOfJobs = "Partitions and output"

// subjects returns the flags of a command by their subjects. Its own flags have sectionMain.
func subjects(c *cobra.Command) map[string][]*pflag.Flag {
	repartition, _, _ := c.Root().Find([]string{"repartition"})
	flags := map[string][]*pflag.Flag{}
	add := func(f *pflag.Flag, subject string) {
		if marked := f.Annotations[sectionKey]; len(marked) > 0 && marked[0] != sectionMain {
			subject = marked[0]
		} else if same := repartition.LocalFlags().Lookup(f.Name); same != nil && same.Usage == f.Usage {
			subject = cmp.Or(slices.Concat(same.Annotations[sectionKey], []string{""})[0], subjectOfJobs)
		}
		if !f.Hidden && f.Name != "help" {
			flags[subject] = append(flags[subject], f)
		}
	}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { add(f, sectionMain) })
	c.InheritedFlags().VisitAll(func(f *pflag.Flag) { add(f, sectionHere) })
	return flags
}

func allSubjects() []string { return append([]string{subjectOfJobs}, sections[1:]...) }

// addFlagUse adds a command to the meaning that the flag has in it.
func addFlagUse(uses []flagUse, f *pflag.Flag, verb string) []flagUse {
	value, text := unquoteUsage(f)
	if i := slices.IndexFunc(uses, func(u flagUse) bool { return u.text == text }); i >= 0 {
		uses[i].verbs = append(uses[i].verbs, verb)
		return uses
	}
	syntax := "--" + f.Name
	switch {
	case f.Shorthand == f.Name:
		syntax = "-" + f.Shorthand
	case f.Shorthand != "":
		syntax = "-" + f.Shorthand + ", " + syntax
	}
	return append(uses, flagUse{syntax: syntax + valueSyntax(f, value), text: text, verbs: []string{verb}})
}

// docsFlag is the list item of a flag: its most common meaning, followed by those that it has in other commands.
func docsFlag(uses []flagUse) string {
	slices.SortStableFunc(uses, func(a, b flagUse) int { return len(b.verbs) - len(a.verbs) })
	var b strings.Builder
	fmt.Fprintf(&b, "- `%s`: %s\n", uses[0].syntax, uses[0].text)
	for _, u := range uses[1:] {
		syntax := ""
		if u.syntax != uses[0].syntax {
			syntax = "`" + u.syntax + "`: "
		}
		fmt.Fprintf(&b, "  - *%s*: %s%s\n", strings.Join(u.verbs, ", "), syntax, u.text)
	}
	return b.String()
}

// docsVerbs describes each command, and names all its flags. A text of several commands appears once.
func docsVerbs(commands []*cobra.Command) string {
	var b strings.Builder
	for _, c := range commands {
		about := cmp.Or(c.Long, c.Short)
		for owner, shared := range map[string]string{"repartition": partitionersHelp, "query": queryText} {
			if verbOf(c) != owner {
				about = strings.Replace(about, wrapParagraphs(shared), "See also sluice "+owner+".", 1)
			}
		}
		fmt.Fprintf(&b, "### sluice %s\n\n```\n%s\n\n%s\n", verbOf(c), c.UseLine(), strings.TrimSpace(about))
		if c.HasExample() {
			fmt.Fprintf(&b, "\nExamples:\n%s\n", strings.TrimRight(c.Example, "\n"))
		}
		b.WriteString("```\n\n")
		flags := subjects(c)
		for _, f := range flags[sectionMain] {
			b.WriteString(docsFlag(addFlagUse(nil, f, verbOf(c))))
		}
		for _, subject := range allSubjects() {
			names := lists.Of(flags[subject], func(f *pflag.Flag) string {
				return "`" + map[bool]string{true: "-", false: "--"}[f.Name == f.Shorthand] + f.Name + "`"
			})
			anchor := strings.NewReplacer(" ", "-", ",", "").Replace(strings.ToLower(subject))
			if len(names) > 0 {
				fmt.Fprintf(&b, "- [%s](#%s): %s\n", subject, anchor, strings.Join(names, ", "))
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

// docsSubjects describes the flags of each subject, each once.
func docsSubjects(commands []*cobra.Command) string {
	var b strings.Builder
	for _, subject := range allSubjects() {
		uses := map[string][]flagUse{}
		for _, c := range commands {
			for _, f := range subjects(c)[subject] {
				uses[f.Name] = addFlagUse(uses[f.Name], f, verbOf(c))
			}
		}
		fmt.Fprintf(&b, "### %s\n\n", subject)
		for _, name := range slices.Sorted(maps.Keys(uses)) {
			b.WriteString(docsFlag(uses[name]))
		}
		b.WriteString("\n")
	}
	return b.String()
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
	help := must(t, "--help")
	for _, c := range docsCommands(testRoot()) {
		help += must(t, append(strings.Fields(verbOf(c)), "--help")...)
	}
	for _, line := range strings.Split(help, "\n") {
		if len(line) > usageWidth {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
}
