package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/internal/version"
)

func (a *app) newVersion() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version of Sluice", GroupID: groupOther, Args: noArgs,
		RunE: func(*cobra.Command, []string) error { return a.printVersion() },
	}
}

func (a *app) printVersion() error {
	_, err := fmt.Fprintln(a.stdout, version.String())
	return err
}
