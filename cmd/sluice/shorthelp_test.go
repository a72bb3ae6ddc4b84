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

func TestLongHelpHasAllFlags(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	eachCommand(func(c *cobra.Command, args []string) {
		help := must(t, append(args, "--help")...)
		check := func(f *pflag.Flag) {
			listed := regexp.MustCompile(`(?m)^ {2,6}(-\w, )?--?` + f.Name + `[\s[]`).MatchString(help)
			if topic := topicOf(c, f.Name); topic != nil {
				listed = regexp.MustCompile(`--`+f.Name+`[,\n]`).MatchString(help) &&
					strings.Contains(must(t, "help", topic.name), "\n      --"+f.Name)
			}
			if !listed && !f.Hidden {
				t.Errorf("%s --help lacks --%s, want every flag in it", c.CommandPath(), f.Name)
			}
		}
		c.LocalFlags().VisitAll(check)
		c.InheritedFlags().VisitAll(check)
		if other := must(t, append([]string{"help"}, args...)...); other != help {
			t.Errorf("help %s prints %s, want the text of --help", strings.Join(args, " "), other)
		}
	})
}

func TestLongHelpLeadsWithTheCommonFlags(t *testing.T) {
	_, flags, _ := strings.Cut(must(t, "repartition", "--help"), "\nCommon flags:\n")
	mode, rare := strings.Index(flags, "  --mode "), strings.Index(flags, "  --cluster-by ")
	if mode < 0 || mode > rare || strings.Contains(flags, "--open-cost SIZE") {
		t.Errorf("got %s, want --mode before --cluster-by, and only the name of --open-cost", flags)
	}
}
