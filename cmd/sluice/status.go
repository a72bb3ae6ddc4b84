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
		Use: "status DIR [flags]", Short: "Show what a directory or a table contains, and its problems",
		GroupID: groupJobs, Args: exactArgs("DIR"),
		Long: `Shows the format, the size, the partitions and the columns of DIR, and the recent versions of a table. It names what
keeps other programs from reading the files together: conflicting types, several partitionings or formats, and damaged
files. It also shows which partitions would gain from ` + "`sluice compact`" + `. DIR is a directory or a URL, and with --catalog the
name of an Iceberg table.

For a single Parquet file, it shows the row groups, and the codec, the size and the bounds of each column.

If jobs with --new write to DIR, it shows what they have read and when, and which files are set aside and why. It fails if
such a job would refuse the read list.

The command reads only footers and metadata, and a sample of text files. It changes nothing, and a problem in DIR does not
change its exit code.

The state of a job on a cluster is shown by ` + "`sluice describe`" + `.`,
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
	f.StringVar(&file, "file", "", "show only whether and when the input file `PATH` was read; it need not exist any more")
	f.StringVar(&o.ReadList, "read-list", "", "the `DIR` of the read list, if the jobs have --read-list")
	f.StringVar(&o.Catalog, "catalog", "", catalogHelp)
	f.Var(&o.TargetFileSize, "target-file-size",
		"compare the files with `SIZE` to find the partitions to compact (default "+
			ui.Size(int64(model.DefaultTargetFileSize))+")")
	a.outputFlag(c)
	return c
}
