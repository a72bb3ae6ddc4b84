package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/report"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// app is one call of the program with its streams, environment and file system, so that tests can replace them.
type app struct {
	stdin  io.Reader
	stdout io.Writer
	screen *os.File // standard output, if it is a terminal
	stderr *ui.Console
	getenv func(string) string
	fs     vfs.FS

	oneStream bool // stdout and stderr are the same terminal, pipe or file

	logLevel  string // --log-level
	logFormat string // --log-format
	output    string // -o

	metrics      *monitor.File  // of --metrics-file; nil before the first job
	args         []string       // of the command line
	refill       string         // the result of refillCommand
	history      report.History // to which the jobs of the command are added
	reportedRuns int64          // jobs of a schedule on a cluster that were added

	repeated *model.JobStatus // the job on a cluster that the command has submitted again; else nil

	jobCommands map[*cobra.Command]*jobFlags // see runsJob
	started     bool                         // a coordinator has accepted the job of the command
	launched    bool                         // the cluster of the job ends with the command
	unparsed    bool                         // an error has ended the reading of the flags

	// interrupted reports whether a signal was received. It is true before the context is cancelled.
	interrupted func() bool
}

func newApp(stdin io.Reader, stdout, stderr io.Writer, getenv func(string) string) *app {
	console := ui.NewConsole(stderr, false)
	if f, ok := stderr.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		console = ui.NewConsole(stderr, true)
		console.Width = widthOf(f)
	}
	oneStream := isSameFile(stdout, stderr)
	screen, ok := stdout.(*os.File)
	if ok && term.IsTerminal(int(screen.Fd())) {
		stdout = &ui.Screen{W: screen, Width: widthOf(screen)}
	} else {
		screen = nil
	}
	return &app{
		stdin: stdin, stdout: stdout, screen: screen, stderr: console, getenv: getenv, fs: vfs.OS,
		interrupted: func() bool { return false }, jobCommands: map[*cobra.Command]*jobFlags{}, oneStream: oneStream,
	}
}

func isSameFile(a, b io.Writer) bool {
	stat := func(w io.Writer) (info os.FileInfo) {
		if f, ok := w.(*os.File); ok {
			info, _ = f.Stat() // nil is the same as no other file
		}
		return info
	}
	return os.SameFile(stat(a), stat(b))
}

// run executes a command line and returns the exit code.
func (a *app) run(args []string) int {
	ctx, in := handleSignals(context.Background(), a.stderr)
	defer in.stop()
	a.interrupted = in.seen
	return a.execute(ctx, args)
}

// execute is run without the handling of signals.
func (a *app) execute(ctx context.Context, args []string) int {
	a.args, a.stderr.Secrets = args, secretsIn(args)
	root := a.newRoot()
	if asksForCompletions(args) {
		registerCompletions(root)
	}
	root.SetArgs(commentsFirst(args))
	began := time.Now()
	c, err := root.ExecuteContextC(ctx)
	a.useLogFormat() // an error of the command line comes before settle
	a.stderr.Flush()
	a.report(err, c)
	if text := adviceFor(c, err); text != "" {
		a.stderr.Error(text)
	}
	if f, _ := errors.AsType[*model.Failure](err); a.needsRefill(f) {
		a.stderr.Error("run `" + a.refill + "`")
	}
	a.reportUnstarted(ctx, c, began, err)
	return a.exitCode(err)
}

const rootLong = `Sluice repartitions, converts, compacts and deduplicates the files of a data lake. It reads Parquet,
CSV, JSON, Arrow and Avro, as well as Delta and Iceberg tables, on a disk or in an object store. Your data does not
have to fit in memory, and the same job runs on one machine or on a cluster.`

const rootExample = `  sluice gen events --out landing
  sluice plan        landing --partition-by type --out mart
  sluice repartition landing --partition-by type --out mart
  sluice verify landing mart`

// The groups of verbs in help.
const (
	groupJobs    = "jobs"
	groupCluster = "cluster"
	groupServe   = "serve"
	groupOther   = "other"
)

func (a *app) newRoot() *cobra.Command {
	// The field Version of cobra needs a template for this output, and templates make the linker keep all methods.
	var asked bool
	root := &cobra.Command{
		Use: "sluice", Short: "Repartition the files of a data lake", Long: rootLong, Example: rootExample,
		SilenceErrors: true, SilenceUsage: true,
		Args: a.noSuchCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			if asked {
				return a.printVersion()
			}
			return c.Help()
		},
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			return a.settle(c)
		},
	}
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	root.SetUsageFunc(usage)
	wholeHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { a.help(c, wholeHelp) })
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		a.unparsed = true
		return flagError(c, err)
	})
	root.CompletionOptions.HiddenDefaultCmd = false
	root.SetHelpCommand(a.newHelp())
	root.Flags().BoolVar(&asked, "version", false, "print the version of Sluice")
	section(root.Flags(), sectionHere, "version")
	root.AddGroup(
		&cobra.Group{ID: groupJobs, Title: "Work with datasets:"},
		&cobra.Group{ID: groupCluster, Title: "Manage jobs on a cluster:"},
		&cobra.Group{ID: groupServe, Title: "Run a cluster:"},
		&cobra.Group{ID: groupOther, Title: "Other:"},
	)
	root.SetHelpCommandGroupID(groupOther)
	root.SetCompletionCommandGroupID(groupOther)
	f := root.PersistentFlags()
	f.StringVar(&a.logLevel, "log-level", "",
		"log messages of `LEVEL` and above to stderr: debug, info, warn or error (default warn; info for coordinator and executor)")
	f.StringVar(&a.logFormat, "log-format", "",
		"`FORMAT` of the messages on stderr: text (default), or json for one object per line")
	section(f, sectionHere, "log-level", "log-format")
	root.AddCommand(
		a.newGen(), a.newConvert(), a.newRepartition(), a.newQuery(), a.newRead(), a.newCompact(), a.newDelete(),
		a.newKeep(), a.newRun(), a.newResume(), a.newHead(), a.newPlan(), a.newVerify(), a.newStatus(), a.newGC(),
		a.newSubmit(), a.newGet(), a.newDescribe(), a.newWait(), a.newLogs(), a.newCancel(), a.newHealth(),
		a.newCoordinator(), a.newExecutor(), a.newTLS(),
		a.newUI(), a.newVersion(), a.newHoldRows(), a.newPutRows(), a.newRemoveRows(), a.newOutputColumns(),
		a.newPrepareVolumes(), a.newLaunchedExecutor(),
	)
	wrapHelp(root)
	readDecimals(root)
	return root
}

// newHelp returns the help command. That of cobra ignores arguments that are not commands.
func (a *app) newHelp() *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND | TOPIC]", Short: "Show help for a command, or for a topic such as csv or output",
		Long:    "Describes a command, or the flags of one of these topics:\n\n" + listOfTopics(),
		GroupID: groupOther, Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			for i := range helpTopics {
				if t := &helpTopics[i]; slices.Equal(args, []string{t.name}) {
					return t.print(c.OutOrStdout(), c.Root())
				}
			}
			about, rest, err := c.Root().Find(args)
			if err == nil && len(rest) > 0 {
				err = a.noSuchCommand(about, rest)
				topics := lists.Of(helpTopics, func(t helpTopic) string { return t.name })
				if near, ok := nearest.Of(args[0], topics); ok && len(args) == 1 {
					err = usagef("unknown topic %q: did you mean %q?", args[0], near)
				}
			}
			if err != nil {
				return err
			}
			about.InitDefaultHelpFlag()
			return about.Help()
		},
	}
}

// wrapHelp wraps the descriptions of a command and its subcommands.
func wrapHelp(c *cobra.Command) {
	c.Long = wrapParagraphs(c.Long)
	for _, sub := range c.Commands() {
		wrapHelp(sub)
	}
}

// logger returns a logger to stderr; quiet is its level without --log-level.
func (a *app) logger(quiet slog.Level) *slog.Logger { return a.stderr.Logger(a.level(quiet)) }

func (a *app) level(quiet slog.Level) slog.Level {
	level := quiet
	if a.logLevel != "" {
		_ = level.UnmarshalText([]byte(a.logLevel)) // settle has checked it
	}
	return level
}

// useLogFormat applies --log-format.
func (a *app) useLogFormat() {
	if cmp.Or(a.logFormat, a.unparsedLogFormat(), strings.TrimSpace(a.getenv(envFlags["log-format"]))) == outputJSON {
		a.stderr.LogAsJSON()
	}
	if a.getenv("SLUICE_NOTE_FORMAT") == outputJSON { // set by the Python package, which reads errors as text
		a.stderr.NotesAsJSON()
	}
}

// unparsedLogFormat returns the value of a --log-format that follows a wrong flag, at which the parser has stopped.
func (a *app) unparsedLogFormat() string {
	if !a.unparsed {
		return ""
	}
	for i, arg := range a.args {
		if format, ok := strings.CutPrefix(arg, "--log-format="); ok {
			return format
		}
		if i > 0 && a.args[i-1] == "--log-format" {
			return arg
		}
	}
	return ""
}

// settle runs before every command: it sets flags from the environment, and checks those that all commands have.
func (a *app) settle(c *cobra.Command) error {
	a.refill = refillCommand(c, a.args)
	if err := a.fromEnvironment(c.Flags()); err != nil {
		return err
	}
	if err := cmp.Or(localPaths(c.Flags()), checkLaunch(c.Flags())); err != nil {
		return err
	}
	switch a.logLevel {
	case "", "debug", "info", "warn", "error":
	default:
		return usagef("--log-level %s: want debug, info, warn or error", a.logLevel)
	}
	switch a.logFormat {
	case "", outputText, outputJSON:
		a.useLogFormat()
	default:
		return usagef("--log-format %s: want text or json", a.logFormat)
	}
	switch a.output {
	case "", outputText, outputJSON:
	default:
		return usagef("-o %s: want text or json", a.output)
	}
	return nil
}

// The values of -o and --log-format.
const (
	outputText = "text"
	outputJSON = "json"
)

// outputFlag defines the flag -o.
func (a *app) outputFlag(c *cobra.Command) {
	c.Flags().StringVarP(&a.output, "output", "o", outputText,
		"`FORMAT` of the report on stdout: text (default) or json")
	section(c.Flags(), sectionHere, "output")
	complete(c, "output", outputText, outputJSON)
}

// print writes a value to stdout in the format of -o.
func (a *app) print(v any, text func(io.Writer) error) error {
	if a.output == outputJSON {
		return ui.JSON(a.stdout, v)
	}
	return text(a.stdout)
}

// noSuchCommand returns an error for an argument in the place of a command.
func (a *app) noSuchCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if advice := misnamedCommands[args[0]]; advice != "" && !c.HasParent() {
		return usagef("unknown command %q: %s", args[0], advice)
	}
	c.SuggestionsMinimumDistance = 2
	near := slices.DeleteFunc(c.SuggestionsFor(args[0]), func(name string) bool {
		return !strings.ContainsAny(name, strings.ToLower(args[0])) // any two letters are near a name of two
	})
	for i, n := range near {
		near[i] = fmt.Sprintf("%q", n)
	}
	if len(near) > 0 {
		return usagef("unknown command %q: did you mean %s?", args[0], strings.Join(near, " or "))
	}
	return usagef("unknown command %q: `%s help` lists the commands", args[0], c.CommandPath())
}

// group makes a command that only has subcommands, such as `get`.
func (a *app) group(c *cobra.Command, what string, sub ...*cobra.Command) *cobra.Command {
	c.AddCommand(sub...)
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return usagef("%s needs a subcommand: %s", verbOf(c), what)
		}
		return a.noSuchCommand(c, args)
	}
	c.RunE = func(*cobra.Command, []string) error { return nil }
	return c
}
