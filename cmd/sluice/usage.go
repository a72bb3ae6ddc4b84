package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The sections of the flags in the help text, in their order.
const (
	sectionMain     = ""
	sectionInput    = "Input"
	sectionLanding  = "Incremental loads"
	sectionFiles    = "Output files"
	sectionText     = "CSV and JSON"
	sectionAdvanced = "Advanced"
	sectionProcess  = "Resources"
	sectionCluster  = "Cluster"
	sectionHere     = "Output of this command"
)

var sections = []string{sectionMain, sectionInput, sectionLanding, sectionFiles, sectionText, sectionProcess,
	sectionCluster, sectionHere, sectionAdvanced}

// sectionKey marks a flag with its section.
const sectionKey = "sluice_section"

// section assigns flags to a section of the help text.
func section(f *pflag.FlagSet, name string, flags ...string) {
	for _, fl := range flags {
		if err := f.SetAnnotation(fl, sectionKey, []string{name}); err != nil {
			panic(err) // the flag is not defined: a mistake in this package
		}
	}
}

// sectionOf returns the section of a flag.
func sectionOf(f *pflag.Flag) string {
	if marked := f.Annotations[sectionKey]; len(marked) > 0 {
		return marked[0]
	}
	return sectionMain
}

// usage prints the usage of a command: its syntax, examples, subcommands, and flags by section.
func usage(c *cobra.Command) error {
	var b strings.Builder
	usageSyntax(&b, c)
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\n`%s COMMAND --help` describes a command.\n", c.CommandPath())
	}
	usageFlags(&b, c)
	_, err := io.WriteString(c.OutOrStdout(), b.String())
	return err
}

// usageSyntax writes the syntax, the examples and the subcommands of a command.
func usageSyntax(b *strings.Builder, c *cobra.Command) {
	b.WriteString("Usage:\n")
	// A command with subcommands can have arguments of its own, as plan has.
	if !c.HasAvailableSubCommands() || strings.HasSuffix(c.Use, "[flags]") {
		fmt.Fprintf(b, "  %s\n", c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(b, "  %s COMMAND [flags]\n", c.CommandPath())
	}
	if c.HasExample() {
		fmt.Fprintf(b, "\nExamples:\n%s\n", strings.TrimRight(c.Example, "\n"))
	}
	usageCommands(b, c)
}

func usageCommands(b *strings.Builder, c *cobra.Command) {
	list := func(title, group string) {
		first := true
		for _, sub := range c.Commands() {
			if sub.GroupID != group || (!sub.IsAvailableCommand() && sub.Name() != "help") {
				continue
			}
			if first {
				fmt.Fprintf(b, "\n%s\n", title)
				first = false
			}
			fmt.Fprintf(b, "  %-12s  %s\n", sub.Name(), sub.Short)
		}
	}
	for _, g := range c.Groups() {
		list(g.Title, g.ID)
	}
	list("Commands:", "")
}

// visibleFlags returns the flags of a command that help describes: its own, and then those of all commands.
func visibleFlags(c *cobra.Command) []*pflag.Flag {
	var flags []*pflag.Flag
	add := func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			flags = append(flags, f)
		}
	}
	c.LocalFlags().VisitAll(add)
	c.InheritedFlags().VisitAll(add)
	return flags
}

func usageFlags(b *strings.Builder, c *cobra.Command) {
	shown := shownFlags(c)
	for _, g := range shown {
		if len(g.flags) > 0 {
			fmt.Fprintf(b, "\n%s:\n", g.title)
		}
		for _, name := range g.flags {
			head, text := flagSyntax(c.Flag(name))
			usageFlag(b, head, cmp.Or(summaryOf(c, name), text))
		}
	}
	if usesTopics(c) {
		usageTopics(b, c, shown)
	}
	if slices.Contains(jobVerbs, verbOf(c)) {
		b.WriteString("\nThe topics also have the details of the flags above.\n")
	}
}

// usageColumn is the column at which the description of a flag begins, usageWidth the width of a line.
const (
	usageColumn = 30
	usageWidth  = 80
)

// flagSyntax returns the names of a flag with the placeholder of its value, and its description.
func flagSyntax(f *pflag.Flag) (head, text string) {
	head = "      --" + f.Name
	switch {
	case f.Shorthand == f.Name:
		head = "  -" + f.Shorthand
	case f.Shorthand != "":
		head = "  -" + f.Shorthand + ", --" + f.Name
	}
	value, text := unquoteUsage(f)
	return head + valueSyntax(f, value), text
}

// unquoteUsage returns the placeholder of a flag's value, and the description. pflag takes the placeholder from the
// description, so one that does not fit into the sentence is written in front of it: "`MODE`: what to do if".
func unquoteUsage(f *pflag.Flag) (value, text string) {
	value, text = pflag.UnquoteUsage(f)
	return value, strings.TrimPrefix(text, value+": ")
}

// valueSyntax returns what follows the name of a flag. A value that can be left out is not a word of its own.
func valueSyntax(f *pflag.Flag, value string) string {
	switch {
	case value == "":
		return ""
	case f.NoOptDefVal != "":
		return "[=" + value + "]"
	}
	return " " + value
}

func usageFlag(b *strings.Builder, head, text string) {
	if len(head) > usageColumn-2 {
		fmt.Fprintf(b, "%s\n%*s", head, usageColumn, "")
	} else {
		fmt.Fprintf(b, "%-*s", usageColumn, head)
	}
	for i, line := range wrap(text, usageWidth-usageColumn) {
		if i > 0 {
			fmt.Fprintf(b, "%*s", usageColumn, "")
		}
		b.WriteString(line + "\n")
	}
}

// wrapParagraphs divides the paragraphs of a text into lines for a terminal. Lines that begin with a space stay as they
// are.
func wrapParagraphs(text string) string {
	var out, paragraph []string
	flush := func() {
		if len(paragraph) > 0 {
			out = append(out, wrap(strings.Join(paragraph, " "), usageWidth)...)
			paragraph = nil
		}
	}
	for _, line := range strings.Split(text, "\n") {
		if line != "" && line[0] != ' ' {
			paragraph = append(paragraph, line)
			continue
		}
		flush()
		out = append(out, line)
	}
	flush()
	return strings.Join(out, "\n")
}

// wrap divides a text into lines of at most width bytes.
func wrap(text string, width int) []string {
	var lines []string
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines = append(lines, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}
