package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/lists"
)

// docsPath is the reference of the command line. The program writes all of it.
const docsPath = "../../docs/reference/commands.md"

// docsPage has ' in place of each backquote.
const docsPage = `# Command line reference

Written by 'go test ./cmd/sluice -run TestDocs -rewrite'; do not edit.

Run 'sluice COMMAND --help' for a description with examples, and for the exact flags that the command takes. Here,
each command lists its own flags, and links to the sections with its shared ones. 'sluice completion SHELL' prints a
completion script for bash, zsh, fish or powershell.

## Commands

%s## Shared flags

If a flag "differs in" a command, the help of that command describes it.

%s## Keys of the job file

%s
## Environment variables

%s`

func TestDocsSayWhatTheProgramSays(t *testing.T) {
	commands := docsCommands(testRoot())
	want := fmt.Sprintf(strings.ReplaceAll(docsPage, "'", "`"),
		docsVerbs(commands), docsShared(commands), docsKeys(t), docsEnvironment(t))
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
	var noKeys []string
	for _, f := range visibleFlags(c) {
		if !slices.Contains(jobKeys(), keyOf(f.Name)) {
			noKeys = append(noKeys, longSpelling(f))
		}
	}
	fmt.Fprintf(&b, "Each flag of `repartition` is a key, with underscores, except %s. These keys exist too:\n\n",
		docsNames(noKeys))
	for _, key := range slices.Sorted(slices.Values(jobKeys())) {
		if text, ok := withoutFlag[key]; ok {
			fmt.Fprintf(&b, "- `%s`: %s\n", key, text)
		} else if c.Flags().Lookup(flagOf(key)) == nil {
			t.Errorf("the key %s is no flag of repartition: describe it in docsKeys", key)
		}
	}
	return b.String()
}

func docsNames(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

func docsEnvironment(t *testing.T) string {
	for flag, variable := range envFlags {
		if variable != "SLUICE_"+strings.ToUpper(keyOf(flag)) {
			t.Errorf("%s sets --%s, but the page says that their names agree", variable, flag)
		}
	}
	variables := docsNames(slices.Sorted(maps.Values(envFlags)))
	return "These variables set the flag of the same name: " + variables + ".\n\n" +
		"`SLUICE_TOKEN` holds the token itself, if you give no `--token-file`. `SLUICE_DEFAULT_KEY` sets `--key` for\n" +
		"`repartition`, `run`, `plan` and `submit`, unless the job file has a `key`.\n"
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

// otherFlags is the section of the flags that several commands have, but not repartition.
const otherFlags = "Other flags"

// docsSection returns the title of the section that describes a flag of a command, or "" if no other command has it.
func docsSection(c *cobra.Command, flag string, commands []*cobra.Command) string {
	if topic := topicOf(c, flag); topic != nil {
		return topic.title
	}
	if lists.Count(commands, func(other *cobra.Command) bool { return showsFlag(other)(flag) }) > 1 {
		return otherFlags
	}
	return ""
}

func docsSections() []string {
	return append(lists.Of(helpTopics, func(t helpTopic) string { return t.title }), otherFlags)
}

// docsFlag is the list item of a flag, without its line end.
func docsFlag(f *pflag.Flag, note string) string {
	head, text := flagSyntax(f)
	return fmt.Sprintf("- `%s`%s: %s", strings.TrimSpace(head), note, text)
}

// docsVerbs says what each command does, and describes the flags that only it has.
func docsVerbs(commands []*cobra.Command) string {
	var b strings.Builder
	for _, c := range commands {
		var own strings.Builder
		has := map[string]bool{}
		for _, f := range visibleFlags(c) {
			title := docsSection(c, f.Name, commands)
			has[title] = true
			if title == "" {
				own.WriteString(docsFlag(f, "") + "\n")
			}
		}
		var links []string
		for _, title := range lists.Filter(docsSections(), func(title string) bool { return has[title] }) {
			word := "other"
			if i := slices.IndexFunc(helpTopics, func(t helpTopic) bool { return t.title == title }); i >= 0 {
				word = helpTopics[i].name
			}
			anchor := strings.ReplaceAll(strings.ToLower(title), " ", "-")
			links = append(links, fmt.Sprintf("[%s](#%s)", word, anchor))
		}
		syntax := ""
		if line := strings.TrimSuffix(c.UseLine(), " [flags]"); line != c.CommandPath() {
			syntax = "`" + line + "`\n\n"
		}
		fmt.Fprintf(&b, "### %s\n\n%s%s. Flags: %s.\n\n", c.CommandPath(), syntax, c.Short, strings.Join(links, ", "))
		if own.Len() > 0 {
			b.WriteString(own.String() + "\n")
		}
	}
	return b.String()
}

// docsShared describes each flag of several commands once.
func docsShared(commands []*cobra.Command) string {
	// The first meaning of a flag is the one that the page gives.
	commands = slices.Clone(commands)
	slices.SortStableFunc(commands, func(a, b *cobra.Command) int {
		return lists.TrueFirst(a.Name() == "repartition", b.Name() == "repartition")
	})
	names := map[string][]string{}
	for _, c := range commands {
		for _, f := range visibleFlags(c) {
			title := docsSection(c, f.Name, commands)
			names[title] = lists.AppendNew(names[title], f.Name)
		}
	}
	var b strings.Builder
	for _, title := range docsSections() {
		fmt.Fprintf(&b, "### %s\n\n", title)
		for _, name := range slices.Sorted(slices.Values(names[title])) {
			b.WriteString(docsMeanings(meaningsOf(name, commands), title == otherFlags))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// allMeanings are the flags that do something quite different in some commands, so the page gives each meaning.
var allMeanings = []string{"by", "file", "listen", "unique-by", "where"}

// docsMeanings is the list item of a shared flag.
func docsMeanings(meanings []flagMeaning, nameCommands bool) string {
	verbs := func(commands []*cobra.Command) string {
		return docsNames(slices.Sorted(slices.Values(lists.Of(commands, verbOf))))
	}
	first, note := meanings[0], ""
	if nameCommands {
		note = " (" + verbs(first.commands) + ")"
	}
	var b strings.Builder
	b.WriteString(docsFlag(first.flag, note))
	var others []*cobra.Command
	for _, m := range meanings[1:] {
		if _, text := unquoteUsage(m.flag); slices.Contains(allMeanings, m.flag.Name) {
			fmt.Fprintf(&b, "\n    - in %s: %s", verbs(m.commands), text)
		} else {
			others = append(others, m.commands...)
		}
	}
	if len(others) > 0 {
		b.WriteString(". Differs in " + verbs(others))
	}
	return b.String() + "\n"
}

func TestDocsListEachFlagOnce(t *testing.T) {
	page, err := os.ReadFile(docsPath)
	if err != nil {
		t.Fatal(err)
	}
	entries := map[string]int{}
	item := regexp.MustCompile("(?m)^ *- `(?:-\\w, )?--?([\\w-]+)")
	for _, entry := range item.FindAllStringSubmatch(string(page), -1) {
		entries[entry[1]]++
	}
	for _, c := range docsCommands(testRoot()) {
		for _, f := range visibleFlags(c) {
			if entries[f.Name] != 1 {
				t.Errorf("%s lists --%s of %s %d times, want once", docsPath, f.Name, verbOf(c), entries[f.Name])
			}
		}
	}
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
	for _, topic := range helpTopics {
		help += must(t, "help", topic.name)
	}
	for _, line := range strings.Split(help, "\n") {
		if len(line) > usageWidth {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
}
