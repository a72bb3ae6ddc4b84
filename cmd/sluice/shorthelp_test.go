package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// eachCommand calls do with every command and the arguments that select it.
func eachCommand(do func(c *cobra.Command, args []string)) {
	root := testRoot()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		do(c, strings.Fields(c.CommandPath())[1:])
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(root)
}

func TestShortHelpFitsAScreen(t *testing.T) {
	const maxLines = 60
	eachCommand(func(c *cobra.Command, args []string) {
		help := must(t, append(args, "-h")...)
		lines := 0
		for line := range strings.Lines(help) {
			lines += 1 + (len(line)-2)/usageWidth // a terminal wraps longer lines
		}
		if lines > maxLines {
			t.Errorf("%s -h has %d lines, want at most %d: see commonFlags", c.CommandPath(), lines, maxLines)
		}
		if !strings.Contains(help, c.Example) {
			t.Errorf("%s -h prints %s, want the examples in it", c.CommandPath(), help)
		}
	})
}

func TestCommonFlagsExist(t *testing.T) {
	const maxFlags = 20
	for verb, common := range commonFlags {
		c, _, err := testRoot().Find(strings.Fields(verb))
		if err != nil || verbOf(c) != verb {
			t.Fatalf("commonFlags has %q, want the name of a command (%v)", verb, err)
		}
		if len(common) > maxFlags {
			t.Errorf("%s has %d common flags, want at most %d", verb, len(common), maxFlags)
		}
		for _, summary := range common {
			if c.Flags().Lookup(summary.name) == nil {
				t.Errorf("commonFlags has --%s, want a flag of %s", summary.name, verb)
			}
		}
	}
}

func TestLongHelpHasAtMost150Lines(t *testing.T) {
	const maxLines = 150
	eachCommand(func(c *cobra.Command, args []string) {
		if lines := strings.Count(must(t, append(args, "--help")...), "\n"); lines > maxLines {
			t.Errorf("%s --help has %d lines, want at most %d: see shownFlags", c.CommandPath(), lines, maxLines)
		}
	})
}

// The test reads the screens as a user does: it follows the line of --help that names a flag to its topic.
func TestLongHelpLeadsToEveryFlag(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	topics := map[string]string{}
	for _, topic := range helpTopics {
		topics[topic.name] = must(t, "help", topic.name)
	}
	eachCommand(func(c *cobra.Command, args []string) {
		help := must(t, append(args, "--help")...)
		described, more, _ := strings.Cut(help, "\nMore flags, described by `sluice help TOPIC`")
		named := topicsNamedIn(more)
		check := func(f *pflag.Flag) {
			if f.Hidden || f.Name == "help" || describes(described, f) {
				return
			}
			topic := named[longSpelling(f)]
			if head, _ := flagSyntax(f); topic == "" && regexp.MustCompile(`(?m)^`+head+`\s`).MatchString(described) {
				topic = topicOf(c, f.Name).name // --help has a summary
			}
			if !describes(topics[topic], f) {
				t.Errorf("%s --help leads to the topic %q, want --%s in it", c.CommandPath(), topic, f.Name)
			}
		}
		c.LocalFlags().VisitAll(check)
		c.InheritedFlags().VisitAll(check)
		if other := must(t, append([]string{"help"}, args...)...); other != help {
			t.Errorf("help %s prints %s, want the text of --help", strings.Join(args, " "), other)
		}
	})
}

// topicsNamedIn returns the topic of each flag in the list at the end of --help.
func topicsNamedIn(list string) map[string]string {
	named := map[string]string{}
	topic := ""
	for _, word := range strings.Fields(list) {
		if strings.HasPrefix(word, "-") {
			named[strings.TrimSuffix(word, ",")] = topic
		} else {
			topic = word
		}
	}
	return named
}

// describes reports whether a screen has an entry for a flag, and the whole description of the flag.
func describes(screen string, f *pflag.Flag) bool {
	_, text := unquoteUsage(f)
	oneLine := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	hasEntry := regexp.MustCompile(`(?m)^ {2,6}(-\w, )?--?` + f.Name + `[\s[]`).MatchString(screen)
	return hasEntry && strings.Contains(oneLine(screen), oneLine(text))
}

func TestLongHelpDescribesOnlyOrdinaryFlags(t *testing.T) {
	help := must(t, "repartition", "--help")
	if !strings.Contains(help, "  --mode MODE ") || strings.Contains(help, "--open-cost SIZE") {
		t.Errorf("got %s, want the description of --mode, and only the name of --open-cost", help)
	}
}

func TestHelpNamesOnlyFlagsThatExist(t *testing.T) {
	root := testRoot()
	var names []string
	for _, g := range jobGroups {
		names = append(names, g.flags...)
	}
	for _, topic := range helpTopics {
		names = append(names, topic.flags...)
		if c, _, _ := root.Find([]string{topic.name}); c != root {
			t.Errorf("the topic %s hides the help of a command", topic.name)
		}
	}
	for _, name := range names {
		if !showsFlag(repartitionOf(root))(name) {
			t.Errorf("the help names --%s, want a flag of repartition", name)
		}
	}
}

func TestAFlagOfATopicIsSuggestedAndCompleted(t *testing.T) {
	if r := sluice(t, "repartition", "--open-cots", "1MiB"); !strings.Contains(r.stderr, "did you mean --open-cost?") {
		t.Errorf("got %q, want --open-cost as a suggestion", r.stderr)
	}
	if out := must(t, "__completeNoDesc", "repartition", "--open"); !strings.HasPrefix(out, "--open-cost\n") {
		t.Errorf("got %q, want --open-cost as the completion", out)
	}
}
