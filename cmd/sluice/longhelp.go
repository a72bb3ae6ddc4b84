package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/lists"
)

// flagGroup is a heading of --help, with the names of its flags.
type flagGroup struct {
	title string
	flags []string
}

// jobGroups has the flags that ordinary jobs need. The --help of the jobVerbs shows those that the command has.
var jobGroups = []flagGroup{
	{"Output", strings.Fields("out mode format target-file-size compression file-name catalog out-table")},
	{"Partitions", strings.Fields("partition-by by range-by n sort-within")},
	{"Input", strings.Fields("select where type merge-schema csv-delimiter date-format on-bad-record")},
	{"Appends and duplicates", strings.Fields("new key unique-by newest-by")},
	{"Running the job", strings.Fields("dry-run memory-limit temp-dir threads launch coordinator history output")},
}

// jobVerbs take all options of a job.
var jobVerbs = []string{"repartition", "run", "plan", "submit"}

// groupSummaries shorten the flags of jobGroups that -h does not show.
var groupSummaries = []flagSummary{
	{"catalog", "find tables in CATALOG, such as glue"},
	{"out-table", "write to the table NAME in --catalog"},
	{"csv-delimiter", "CHAR that separates CSV fields (default: detected)"},
	{"date-format", "PATTERN of dates in text, such as %m/%d/%Y"},
	{"on-bad-record", "if a CSV or JSON record does not fit the schema: fail (default), skip, null or rescue"},
	{"key", "make an append safe to retry: give each batch its own KEY, such as its date"},
	{"newest-by", "keep the duplicate with the highest COLUMNS"},
	{"history", "record the job in DIR, for `sluice ui`"},
	jsonSummary,
}

// neverShortened are the flags of jobGroups that you cannot use correctly without their whole description.
var neverShortened = []string{"mode", "partition-by", "where", "new"}

// alsoShown has the flags that the --help of a command describes although its -h does not.
var alsoShown = map[string][]string{"submit": {"wait"}, "query": {"newest-by"}, "convert": {"newest-by"}}

// alwaysShown are described by every command that has them. The Helm chart passes them to exactly these commands.
var alwaysShown = []string{"key", "history"}

// usesTopics reports whether a command has so many flags of jobs that its --help leaves some to the topics.
func usesTopics(c *cobra.Command) bool {
	return commonFlags[verbOf(c)] != nil && c.GroupID != groupServe
}

// shownFlags returns the flags that the --help of a command describes.
func shownFlags(c *cobra.Command) []flagGroup {
	first := flagGroup{"Flags", lists.Of(commonFlags[verbOf(c)], func(s flagSummary) string { return s.name })}
	var rest []flagGroup
	switch {
	case !usesTopics(c):
		rest = bySection(lists.Filter(visibleFlags(c), func(f *pflag.Flag) bool { return !isCommon(c, f.Name) }))
		first.title = "Common flags"
		return append([]flagGroup{first}, rest...)
	case slices.Contains(jobVerbs, verbOf(c)):
		for _, g := range jobGroups {
			rest = append(rest, flagGroup{g.title, lists.Filter(g.flags, showsFlag(c))})
		}
	}
	for _, f := range visibleFlags(c) {
		if topicOf(c, f.Name) == nil || slices.Contains(alwaysShown, f.Name) ||
			slices.Contains(alsoShown[verbOf(c)], f.Name) {
			first.flags = lists.AppendNew(first.flags, f.Name)
		}
	}
	first.flags = lists.Filter(first.flags, func(flag string) bool { return !hasFlag(rest, flag) })
	return append([]flagGroup{first}, rest...)
}

// bySection groups flags by their sections.
func bySection(flags []*pflag.Flag) []flagGroup {
	groups := lists.Of(sections, func(s string) flagGroup { return flagGroup{title: s} })
	for _, f := range flags {
		g := &groups[slices.Index(sections, sectionOf(f))]
		g.flags = append(g.flags, f.Name)
	}
	groups[slices.Index(sections, sectionMain)].title = "Flags"
	return groups
}

func hasFlag(groups []flagGroup, flag string) bool {
	return slices.ContainsFunc(groups, func(g flagGroup) bool { return slices.Contains(g.flags, flag) })
}

// summaryOf returns the short text that the --help of a command has in place of the description of a flag, or "".
func summaryOf(c *cobra.Command, flag string) string {
	if !slices.Contains(jobVerbs, verbOf(c)) || !hasFlag(jobGroups, flag) || slices.Contains(neverShortened, flag) {
		return ""
	}
	for _, s := range slices.Concat(commonFlags["repartition"], machineSummaries, groupSummaries) {
		if s.name == flag {
			return s.text
		}
	}
	return ""
}

// describesInFull reports whether the --help of a command has the whole description of a flag.
func describesInFull(c *cobra.Command, flag string) bool {
	return hasFlag(shownFlags(c), flag) && summaryOf(c, flag) == ""
}
