package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/lists"
)

// helpTopic is a subject of `sluice help TOPIC`, and a section of the reference. The topics divide the flags of
// repartition, from which the other commands take most of theirs.
type helpTopic struct {
	name, title, about string
	// The topic has the flags that it names, and the flags of its sections that no topic names.
	flags, sections []string
}

var helpTopics = []helpTopic{
	{
		name: "partitions", title: "Partitions",
		about:    "These flags divide the rows among directories and files, and sort them.",
		sections: []string{sectionMain}, flags: []string{"spark-table"},
	},
	{
		name: "input", title: "Input",
		about:    "These flags choose the files, columns and rows that a command reads.",
		sections: []string{sectionInput},
	},
	{
		name: "csv", title: "CSV and JSON",
		about:    "These flags describe CSV and JSON files. For input, Sluice detects most of these settings.",
		sections: []string{sectionText},
	},
	{
		name: "output", title: "Output",
		about:    "These flags say where a job writes, what happens to existing data, and what the new files look like.",
		sections: []string{sectionFiles}, flags: strings.Fields("out single-file unique-by newest-by key wait"),
	},
	{
		name: "loads", title: "Incremental loads",
		about:    "These flags load only the new files of a directory, and keep the output compact.",
		sections: []string{sectionLanding},
		flags:    strings.Fields("every compact compact-after compact-busy expire-snapshots clean-log unify"),
	},
	{
		name: "resources", title: "Resources",
		about:    "These flags limit the memory, disk space, threads and time that Sluice uses.",
		sections: []string{sectionProcess}, flags: []string{"timeout"},
	},
	{
		name: "cluster", title: "Cluster",
		about:    "These flags run a job on several machines, and limit its share of them.",
		sections: []string{sectionCluster}, flags: strings.Fields("pool max-threads max-memory max-scratch replicas"),
	},
	{
		name: "reports", title: "Reports",
		about:    "These flags control what a command prints and records about its work.",
		sections: []string{sectionHere}, flags: []string{"name"},
	},
	{
		name: "repairs", title: "Repairs",
		about: "You rarely need these flags. They repair a dataset or an incremental load (--new), or allow " +
			"something that Sluice refuses by default. When a job needs one of them, its message usually tells you " +
			"which.",
		flags: strings.Fields(`widen refill again as-they-are allow-loss keep-options from-now moved-from changed
			duplicates base prefer plain-files drop-directory-names drop-file-names
			file-buckets writer-time-zone assume-safe-writers
			will-regenerate-manifest`),
	},
	{
		name: "tuning", title: "Tuning",
		about:    "These flags tune the speed of a job. The defaults suit most jobs.",
		sections: []string{sectionAdvanced}, flags: strings.Fields("slots no-fsync csv-one-line max-record-size"),
	},
}

// repartitionOf returns the command repartition of the program that has c.
func repartitionOf(c *cobra.Command) *cobra.Command {
	all := c.Root().Commands()
	return all[slices.IndexFunc(all, func(sub *cobra.Command) bool { return sub.Name() == "repartition" })]
}

// topicOf returns the topic that describes a flag, or nil if repartition has no such flag.
func topicOf(c *cobra.Command, flag string) *helpTopic {
	f := repartitionOf(c).Flag(flag)
	if f == nil || f.Hidden {
		return nil
	}
	i := slices.IndexFunc(helpTopics, func(t helpTopic) bool { return slices.Contains(t.flags, flag) })
	if i < 0 {
		i = slices.IndexFunc(helpTopics, func(t helpTopic) bool { return slices.Contains(t.sections, sectionOf(f)) })
	}
	return &helpTopics[i]
}

// flagsIn returns the flags of a command that belong to the topic.
func (t *helpTopic) flagsIn(c *cobra.Command) []*pflag.Flag {
	return lists.Filter(visibleFlags(c), func(f *pflag.Flag) bool { return topicOf(c, f.Name) == t })
}

// listOfTopics says what each topic is about.
func listOfTopics() string {
	var b strings.Builder
	for _, t := range helpTopics {
		usageTopic(&b, t.name, t.about)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// usageTopic writes the name of a topic, and a text next to it.
func usageTopic(b *strings.Builder, name, text string) {
	const column = 14
	lines := wrap(text, usageWidth-column)
	fmt.Fprintf(b, "  %-*s%s\n", column-2, name, strings.Join(lines, "\n"+strings.Repeat(" ", column)))
}

// longSpelling returns the name of a flag with its dashes, and not its shorthand.
func longSpelling(f *pflag.Flag) string {
	if f.Name == f.Shorthand {
		return "-" + f.Name
	}
	return "--" + f.Name
}

// usageTopics names the flags of a command that its --help leaves to the topics.
func usageTopics(b *strings.Builder, c *cobra.Command, shown []flagGroup) {
	b.WriteString("\nMore flags, described by `sluice help TOPIC`, such as `sluice help input`:\n")
	for i := range helpTopics {
		t := &helpTopics[i]
		left := lists.Filter(t.flagsIn(c), func(f *pflag.Flag) bool { return !hasFlag(shown, f.Name) })
		if len(left) > 0 {
			usageTopic(b, t.name, strings.Join(lists.Of(left, longSpelling), ", "))
		}
	}
}

// flagMeaning is a description of a flag, with the commands in which the flag has it.
type flagMeaning struct {
	flag     *pflag.Flag
	commands []*cobra.Command
}

// meaningsOf returns the different descriptions that a flag has in the commands, in the order of the commands.
func meaningsOf(flag string, commands []*cobra.Command) []flagMeaning {
	var all []flagMeaning
	for _, c := range commands {
		f := c.Flag(flag)
		if f == nil || f.Hidden {
			continue
		}
		i := slices.IndexFunc(all, func(m flagMeaning) bool { return m.flag.Usage == f.Usage })
		if i < 0 {
			i = len(all)
			all = append(all, flagMeaning{flag: f})
		}
		all[i].commands = append(all[i].commands, c)
	}
	return all
}

// commandsWithTopics returns the commands below parent whose --help leaves flags to the topics.
func commandsWithTopics(parent *cobra.Command) []*cobra.Command {
	var commands []*cobra.Command
	for _, c := range parent.Commands() {
		if usesTopics(c) {
			commands = append(commands, c)
		}
		commands = append(commands, commandsWithTopics(c)...)
	}
	return commands
}

// print describes the flags of the topic as repartition has them, and what they mean in other commands.
func (t *helpTopic) print(w io.Writer, root *cobra.Command) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nFlags:\n", wrapParagraphs(t.about))
	commands := append([]*cobra.Command{repartitionOf(root)}, commandsWithTopics(root)...)
	for _, f := range t.flagsIn(commands[0]) {
		head, text := flagSyntax(f)
		usageFlag(&b, head, text)
		var described []*cobra.Command
		for _, m := range meaningsOf(f.Name, commands)[1:] {
			if !slices.ContainsFunc(m.commands, func(c *cobra.Command) bool { return !describesInFull(c, f.Name) }) {
				described = append(described, m.commands...)
				continue
			}
			_, text := unquoteUsage(m.flag)
			usageFlag(&b, inCommands(m.commands), text)
		}
		if len(described) > 0 {
			usageFlag(&b, inCommands(described), "see the command's --help")
		}
	}
	b.WriteString("\n`sluice COMMAND --help` shows which of these flags a command takes.\n")
	_, err := io.WriteString(w, b.String())
	return err
}

// inCommands is the head of a line that describes a flag for some commands only.
func inCommands(commands []*cobra.Command) string {
	return "        in " + strings.Join(lists.Of(commands, verbOf), ", ") + ":"
}
