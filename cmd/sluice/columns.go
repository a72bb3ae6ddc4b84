package main

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
)

// newOutputColumns returns a command for programs that start this one. It prints the names of the columns that an
// append finds in an output, as a JSON list. The Python package decides by them whether an index is written.
func (a *app) newOutputColumns() *cobra.Command {
	var format, catalog string
	c := &cobra.Command{
		Use: "output-columns DIR", Short: "Print the columns of an output", Hidden: true, Args: exactArgs("DIR"),
		RunE: func(c *cobra.Command, args []string) error {
			spec := model.JobSpec{Out: args[0], Format: model.Format(format), Catalog: catalog}
			names, err := work.OutputColumns(c.Context(), spec)
			if err != nil {
				return err
			}
			return json.NewEncoder(a.stdout).Encode(names)
		},
	}
	c.Flags().StringVar(&format, "format", string(model.FormatParquet), "`FORMAT` of the files")
	c.Flags().StringVar(&catalog, "catalog", "", catalogHelp)
	section(c.Flags(), sectionHere, "format", "catalog")
	return c
}
