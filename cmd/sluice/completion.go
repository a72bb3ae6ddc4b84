package main

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// valuesKey is the annotation with the values that a shell offers for a flag.
const valuesKey = "sluice_values"

// complete defines the values of a flag for shell completion.
func complete(c *cobra.Command, flag string, values ...string) {
	if err := c.Flags().SetAnnotation(flag, valuesKey, values); err != nil {
		panic(err) // the flag is not defined: a mistake in this package
	}
}

// asksForCompletions reports whether the script of a shell has made a command line.
func asksForCompletions(args []string) bool {
	return slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd)
}

// registerCompletions gives cobra the values of the flags of a command and its subcommands. Cobra keeps them in a
// global map, and all commands with them, so doing this for each command line would cost the tests gigabytes.
func registerCompletions(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if values := f.Annotations[valuesKey]; values != nil {
			// It fails only for a flag that an earlier command shares, and that has its values already.
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, sub := range c.Commands() {
		registerCompletions(sub)
	}
}
