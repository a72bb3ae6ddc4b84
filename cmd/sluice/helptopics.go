package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpTopic has flags that few jobs need. --help only names them, and `sluice help TOPIC` describes them.
type helpTopic struct {
	name, title, about string
	flags              []string
}

var helpTopics = []helpTopic{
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
		about: "These flags tune the speed of a job, and limit the resources that it uses. The defaults suit most " +
			"jobs.",
		flags: strings.Fields(`split-size open-cost initial-partition-num min-partition-size buckets max-partition-values
			writers-per-task execution slots no-fsync csv-one-line max-record-size pool max-threads max-memory max-scratch
			replicas`),
	},
}

// topicOf returns the topic under which a flag of a command is described, or nil. Only jobs have that many flags.
func topicOf(c *cobra.Command, flag string) *helpTopic {
	i := slices.IndexFunc(helpTopics, func(t helpTopic) bool { return slices.Contains(t.flags, flag) })
	if i < 0 || commonFlags[verbOf(c)] == nil || c.GroupID == groupServe {
		return nil
	}
	return &helpTopics[i]
}

// usageTopics names the flags of a command that topics describe.
func usageTopics(b *strings.Builder, c *cobra.Command) {
	for i := range helpTopics {
		t := &helpTopics[i]
		var names []string
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && topicOf(c, f.Name) == t {
				names = append(names, "--"+f.Name)
			}
		})
		if len(names) > 0 {
			fmt.Fprintf(b, "\n%s, described by `sluice help %s`:\n", t.title, t.name)
			fmt.Fprintf(b, "  %s\n", strings.Join(wrap(strings.Join(names, ", "), usageWidth-2), "\n  "))
		}
	}
}

// print describes the flags of the topic as `sluice repartition` has them.
func (t *helpTopic) print(w io.Writer, root *cobra.Command) error {
	c, _, err := root.Find([]string{"repartition"})
	if err != nil {
		return err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nFlags:\n", wrapParagraphs(t.about))
	for _, name := range t.flags {
		head, text := flagSyntax(c.Flags().Lookup(name))
		usageFlag(&b, head, text)
	}
	_, err = io.WriteString(w, b.String())
	return err
}
