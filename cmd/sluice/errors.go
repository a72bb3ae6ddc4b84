package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/shuffle/gen"
)

// Exit codes. Scripts depend on them: they must not change.
const (
	exitDone        = 0
	exitFailed      = 1
	exitUsage       = 2
	exitDiffers     = 3
	exitConflict    = 4
	exitFilesWait   = 5
	exitInterrupted = 130
)

// usageError is an error in the command line, the environment or a job file.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func usagef(format string, a ...any) error { return usageError{fmt.Errorf(format, a...)} }

// differsError is the result of `verify` for datasets that differ.
type differsError struct{ summary string }

func (e differsError) Error() string { return e.summary }

// exitCode returns the exit code of the process for the error of a command.
func (a *app) exitCode(err error) int {
	if err == nil {
		return exitDone
	}
	if a.interrupted() && endedByInterrupt(err) {
		return exitInterrupted
	}
	var usage usageError
	var spec *model.SpecError
	var f *model.Failure
	var differs differsError
	switch {
	case errors.As(err, &usage), errors.As(err, &spec):
		return exitUsage
	case errors.Is(err, gen.ErrNotEmpty):
		return exitConflict
	case errors.As(err, &differs):
		return exitDiffers
	case errors.As(err, &f):
		return reasonCode(f.Reason)
	case errors.As(err, new(*model.FilesWaitError)):
		return exitFilesWait
	}
	return exitFailed
}

// endedByInterrupt reports whether the signal caused the error, and not a failure before it.
func endedByInterrupt(err error) bool {
	if f, ok := errors.AsType[*model.Failure](err); ok { // a step that the signal has stopped gives its usual reason
		return f.Reason == model.ReasonKilled || errors.Is(f, context.Canceled)
	}
	return errors.Is(err, context.Canceled)
}

func reasonCode(r model.Reason) int {
	switch r {
	case model.ReasonUser:
		return exitUsage
	case model.ReasonConflict:
		return exitConflict
	case model.ReasonVerification:
		return exitDiffers
	}
	return exitFailed
}

// report prints an error on stderr, with one line for each joined error.
func (a *app) report(err error, c *cobra.Command) {
	if err == nil {
		return
	}
	interrupted := a.interrupted()
	said := false
	for _, e := range each(err) {
		if interrupted && endedByInterrupt(e) {
			if s, ok := errors.AsType[*embedded.Suspended](e); ok {
				a.stderr.Line("sluice: %s", s)
			} else if !said {
				a.stderr.Line("sluice: interrupted")
			}
			said = true
			continue
		}
		for line := range strings.Lines(e.Error()) {
			line = strings.TrimSpace(line)
			if line != "" {
				a.stderr.Error(ui.Escaped(asTyped(c.Flags(), line)))
			}
		}
	}
}

// asTyped replaces the key of an option at the beginning of a message by its flag, unless the value is from the job
// file. Planning names keys, also on a cluster.
func asTyped(fs *pflag.FlagSet, message string) string {
	key, problem, ok := strings.Cut(message, ": ")
	if !ok || !slices.Contains(jobKeys(), key) {
		return message
	}
	f := fs.Lookup(flagOf(key))
	if f == nil {
		return message
	}
	if fromJobFile := fs.Changed("file") && !f.Changed; fromJobFile {
		return message
	}
	return spelling(f) + ": " + problem
}

// adviceFor returns a line for an error that recommends --wait to a command in which it has another meaning, or "".
func adviceFor(c *cobra.Command, err error) string {
	switch c.Name() {
	case "submit", "wait":
		if busy(err) {
			return "for a job file this is the key `wait: true`; `sluice submit --wait` waits for the end of the job"
		}
	case "gc", "resume":
		if busy(err) {
			return fmt.Sprintf("`%s` does not wait: run it again after the other job", c.CommandPath())
		}
	}
	return ""
}

// busy reports whether another job writes to the output.
func busy(err error) bool {
	var f *model.Failure
	return errors.As(err, &f) && f.Busy
}

// each returns the errors that errors.Join joined.
func each(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	var all []error
	for _, e := range joined.Unwrap() {
		all = append(all, each(e)...)
	}
	return all
}

// flagError rewrites an error of pflag: the flag first, then what is wrong, then a similar flag.
func flagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	var missing *pflag.ValueRequiredError
	switch {
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "":
		return unknownFlag(c, unknown.GetSpecifiedName())
	case errors.As(err, &unknown):
		return usagef("unknown flag -%s: `%s --help` lists the flags", unknown.GetSpecifiedName(), c.CommandPath())
	case errors.As(err, &invalid):
		return usagef("%s: %w", spelling(invalid.GetFlag()), plainCause(invalid))
	case errors.As(err, &missing):
		return usagef("%s needs a value", spelling(missing.GetFlag()))
	}
	return usageError{err}
}

func unknownFlag(c *cobra.Command, name string) error {
	if c.Name() == "convert" && slices.Contains(ofDirectories, name) {
		return usagef("unknown flag --%s: convert writes one file; for a directory of files, use this flag with `sluice "+
			"repartition INPUT --out DIR`", name)
	}
	if advice := ofRepartition(c, name); advice != "" {
		return usagef("`%s` has no --%s: %s", c.CommandPath(), name, advice)
	}
	if meant := meantOption(name, showsFlag(c)); meant != "" {
		return usagef("unknown flag --%s: did you mean %s?", name, meant)
	}
	if meant := meantForRepartition(c, name); meant != "" {
		return usagef("`%s` has no --%s: use `sluice repartition` with %s", c.CommandPath(), name, meant)
	}
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if near, ok := nearest.Of(name, names); ok {
		return usagef("unknown flag --%s: did you mean %s?", name, spelling(c.Flags().Lookup(near)))
	}
	return usagef("unknown flag --%s: `%s --help` lists the flags", name, c.CommandPath())
}

// showsFlag returns a function that reports whether the help of a command has a flag.
func showsFlag(c *cobra.Command) func(flag string) bool {
	return func(flag string) bool {
		f := c.Flags().Lookup(flag)
		return f != nil && !f.Hidden
	}
}

// meantForRepartition returns the option of `sluice repartition` that other programs call by a name, if a command
// writes rows too. Otherwise it returns "".
func meantForRepartition(c *cobra.Command, name string) string {
	job, _, err := c.Root().Find([]string{"repartition"})
	if err != nil || !slices.Contains([]string{"convert", "compact", "query"}, c.Name()) {
		return ""
	}
	return meantOption(name, showsFlag(job))
}

// ofRepartition returns what replaces a flag that a command lacks and `sluice repartition` has, or "". Errors about
// input files are written for that command, so they recommend such flags to the users of the others, too.
func ofRepartition(c *cobra.Command, flag string) string {
	job, _, err := c.Root().Find([]string{"repartition"})
	if err != nil || flag == "out" {
		return ""
	}
	// Another job does not help with the resources of this one.
	if f := job.Flags().Lookup(flag); f == nil || slices.Contains(f.Annotations[sectionKey], sectionProcess) {
		return ""
	}
	if flag == "launch" {
		return "leave it out, since this command runs in one process"
	}
	switch c.Name() {
	case "verify", "compact":
		return "write the data with `sluice repartition`, which has it, and use the result"
	case "query":
		return "write its input or its result with `sluice repartition`, which has it"
	}
	return ""
}

// plainCause removes the names of Go functions that strconv adds to its errors.
func plainCause(e *pflag.InvalidValueError) error {
	switch t := e.GetFlag().Value.Type(); {
	case strings.HasPrefix(t, "int"), strings.HasPrefix(t, "uint"):
		return fmt.Errorf("%q is not an integer", e.GetValue())
	case t == "bool":
		return fmt.Errorf("%q: want true or false", e.GetValue())
	}
	return e.Unwrap()
}

// spelling returns the flag as users write it.
func spelling(f *pflag.Flag) string {
	if f.Shorthand != "" {
		return "-" + f.Shorthand
	}
	return "--" + f.Name
}

// verbOf returns a command without the name of the program, which every error message begins with.
func verbOf(c *cobra.Command) string { return strings.TrimPrefix(c.CommandPath(), "sluice ") }

// noArgs returns an error if there are arguments.
func noArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usagef("%s takes no arguments, but got %q", verbOf(c), args[0])
	}
	return nil
}

// exactArgs returns an error unless there is one argument for each name.
func exactArgs(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < len(names) {
			return usagef("%s: %s is missing", verbOf(c), names[len(args)])
		}
		if len(args) > len(names) {
			return usagef("%s: unexpected argument %q", verbOf(c), args[len(names)])
		}
		return nil
	}
}
