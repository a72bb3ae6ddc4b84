package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/model"
)

func (a *app) newDelete() *cobra.Command {
	var j jobFlags
	var cl clusterFlags
	var keys arrival
	var progress string
	c := &cobra.Command{
		Use: "delete DIR (--where EXPRESSION | --matching FILE) [flags]", Short: "Delete rows from a dataset or a " +
			"table",
		GroupID: groupJobs, Args: exactArgs("DIR"),
		Long: `Deletes the rows that match a condition, or whose keys are listed in a file. As in SQL, a row stays if
the condition is null. Sluice rewrites only the files that contain such rows, checks the new files, and commits them
together.

DIR is a directory of Parquet files or a Delta table. With --catalog, it is the name of an Iceberg or Glue table, such as
db.events.

In a plain directory you cannot undo a delete, so try it with --dry-run first. In a table, earlier snapshots still
contain the rows until you expire them with ` + "`sluice compact --expire-snapshots`" + `.

Manual: docs/guides/delete-and-upsert.md`,
		Example: `  sluice delete mart --where "ts < '2025-01-01'" --dry-run
  sluice delete mart --matching people.csv
  sluice delete db.events --catalog prod --where "user_id = 4711"`,
		RunE: func(c *cobra.Command, args []string) error {
			for _, name := range []string{"where", "matching"} { // often a variable that is not set
				if c.Flags().Changed(name) && strings.TrimSpace(valueOf(c, name)) == "" {
					return usagef("--%s is empty, so it selects no rows: give a condition, such as --where \"id = 5\", "+
						"or a file of keys with --matching", name)
				}
			}
			job, err := j.inPlace(c, args[0], model.ModeDelete)
			if err != nil {
				return err
			}
			return a.runJob(c, &j, cl, job, keys, progress)
		},
	}
	c.Flags().SortFlags = false
	j.option(c, sectionMain, "where",
		"delete the rows that match `EXPRESSION`, such as \"ts < '2025-01-01'\". "+operatorsHelp)
	j.option(c, sectionMain, "matching", matchingHelp)
	j.option(c, sectionMain, "catalog", catalogHelp+"; DIR is then a table name")
	j.option(c, sectionInput, "merge_schema",
		"treat the files of DIR as one dataset although their columns differ; a column that a file lacks is null there")
	j.option(c, sectionInput, "writer_time_zone", writerTimeZoneHelp)
	j.bindKeyFormats(c)
	j.bindDeltaCommits(c)
	j.option(c, sectionAdvanced, "name", inPlaceNameHelp)
	j.bindLimits(c)
	keys.bindConfirm(c)
	j.flags.bind(c.Flags())
	cl.bind(c, "", inPlaceClusterHelp)
	cl.bindLaunch(c)
	j.bindExecution(c)
	j.bindDryRun(c)
	j.bindRun(a, c, &progress)
	return c
}

const matchingHelp = "delete the rows that match a row of `FILE` in all of that file's columns, such as a CSV file with a column user_id; also takes a directory, a URL, or - for standard input"

// bindKeyFormats defines the flags with which the file of --matching is read. The dataset determines its types.
func (j *jobFlags) bindKeyFormats(c *cobra.Command) {
	all := &cobra.Command{}
	all.Flags().SortFlags = false
	j.bindInputFormats(all)
	adoptFlags(c, all, func(f *pflag.Flag) bool {
		readsText := f.Annotations[sectionKey][0] == sectionText && f.Name != "csv-bom"
		return readsText || f.Name == "input-format"
	})
	c.Flags().Lookup("input-format").Usage =
		"`FORMAT` of the --matching file: parquet, csv, ndjson, arrow or avro (default: detected)"
}

// bindUnique defines the flags that keep one row of each key.
func (j *jobFlags) bindUnique(c *cobra.Command, uniqueHelp, tieHelp string) {
	j.option(c, sectionMain, "unique_by", uniqueHelp)
	j.option(c, sectionMain, "newest_by",
		"with --unique-by: among duplicates, keep the row with the highest value of `COLUMNS`, such as updated_at; null counts as lowest. In a tie, or without this flag, "+
			tieHelp)
}
