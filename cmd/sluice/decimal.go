package main

import (
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// leadingZeros matches a whole number that the parsers of flags and of YAML would read as octal.
var leadingZeros = regexp.MustCompile(`^([-+]?)0[0_]*(\d[\d_]*)$`)

// decimal returns a whole number without its leading zeros, so that 010 is ten. Any other text is unchanged.
func decimal(text string) string { return leadingZeros.ReplaceAllString(text, "$1$2") }

// decimalValue is the value of a flag for a whole number.
type decimalValue struct{ pflag.Value }

func (v decimalValue) Set(text string) error { return v.Value.Set(decimal(text)) }

// readDecimals applies decimal to the flags of a command and its subcommands.
func readDecimals(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if kind := f.Value.Type(); kind == "int" || kind == "int64" || kind == "uint64" {
			f.Value = decimalValue{f.Value}
		}
	})
	for _, sub := range c.Commands() {
		readDecimals(sub)
	}
}
