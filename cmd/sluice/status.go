package main

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/client"
	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
)

func (a *app) newStatus() *cobra.Command {
	var o client.StatusOptions
	var file string
	c := &cobra.Command{
		Use: "status DIR [flags]", Short: "Summarize a directory or a table, and report its problems",
		GroupID: groupJobs, Args: exactArgs("DIR"),
		Long: `Summarizes a directory or a table: its format, size, partitions, columns and recent versions. It
reports problems such as conflicting types, mixed formats and damaged files, and shows which partitions need
` + "`sluice compact`" + `. If you load DIR with --new, it also shows which input files were loaded or skipped.

DIR is a directory or a URL. With --catalog, it is the name of an Iceberg or Glue table. For a single Parquet file, you get
its row groups and column statistics.

The command reads only metadata and samples, and changes nothing. It exits with 0 even if it finds problems, unless
the list of files that --new has loaded is unusable.

For the status of a job on a cluster, use ` + "`sluice describe job`" + `.`,
		Example: `  sluice status mart
  sluice status orders.parquet
  sluice status mart --file landing/2026-05-01.csv
  sluice status s3://lake/mart -o json`,
		RunE: func(c *cobra.Command, args []string) error {
			dir, err := inHome(weburl.Name(args[0]))
			if err == nil {
				o.ReadList, err = inHome(o.ReadList)
			}
			if err == nil {
				file, err = inHome(file)
			}
			if err != nil {
				return usageError{err}
			}
			if name, ok := tableOf(args[0], o.Catalog); ok {
				dir = model.TablePrefix + name
			}
			if c.Flags().Changed("file") {
				s, err := client.StatusOfInput(c.Context(), dir, file, o)
				if err != nil {
					return err
				}
				return a.print(s, func(w io.Writer) error { return ui.InputStatus(w, s) })
			}
			s, err := client.Status(c.Context(), dir, o)
			if err != nil {
				return err
			}
			return a.print(s, func(w io.Writer) error { return ui.OutputStatus(w, s) })
		},
	}
	f := c.Flags()
	f.StringVar(&file, "file", "",
		"show only whether and when --new loaded the input file `PATH`, even if that file is gone")
	f.StringVar(&o.ReadList, "read-list", "", "the `DIR` that you gave your --new jobs as --read-list")
	f.StringVar(&o.Catalog, "catalog", "", catalogHelp)
	f.Var(&o.TargetFileSize, "target-file-size",
		"suggest compactions for a target file size of `SIZE` (default "+
			ui.Size(int64(model.DefaultTargetFileSize))+")")
	a.outputFlag(c)
	return c
}
