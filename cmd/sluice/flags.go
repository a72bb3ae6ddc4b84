package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
)

// envFlags are the flags that variables of the environment can set: the cluster and the resources of the process. Only
// flags and job files determine what a job does.
var envFlags = map[string]string{
	"coordinator":     "SLUICE_COORDINATOR",
	"token-file":      "SLUICE_TOKEN_FILE",
	"tls-ca":          "SLUICE_TLS_CA",
	"tls-cert":        "SLUICE_TLS_CERT",
	"tls-key":         "SLUICE_TLS_KEY",
	"gossip-key-file": "SLUICE_GOSSIP_KEY_FILE",
	"memory-limit":    "SLUICE_MEMORY_LIMIT",
	"temp-dir":        "SLUICE_TEMP_DIR",
	"temp-limit":      "SLUICE_TEMP_LIMIT",
	"temp-reserve":    "SLUICE_TEMP_RESERVE",
	"threads":         "SLUICE_THREADS",
	"node":            "SLUICE_NODE",
	"slots":           "SLUICE_SLOTS",
	"duckdb":          "SLUICE_DUCKDB",
	"history":         "SLUICE_HISTORY",
	"history-keep":    "SLUICE_HISTORY_KEEP",
	"log-level":       "SLUICE_LOG_LEVEL",
	"log-format":      "SLUICE_LOG_FORMAT",
	"progress":        "SLUICE_PROGRESS",
}

// envKey marks a flag whose value comes from the environment. Such a value overrides the job file, and the command line
// overrides it.
const envKey = "sluice_from_environment"

// fromEnvironment sets the flags that are not on the command line from their variables. It ignores empty variables.
func (a *app) fromEnvironment(fs *pflag.FlagSet) (err error) {
	fs.VisitAll(func(f *pflag.Flag) {
		name, ok := envFlags[f.Name]
		if !ok || f.Changed || err != nil {
			return
		}
		v := strings.TrimSpace(a.getenv(name))
		if v == "" {
			return
		}
		if serr := fs.Set(f.Name, v); serr != nil {
			err = usagef("%s=%q: %s", name, v, firstCause(serr))
			return
		}
		err = fs.SetAnnotation(f.Name, envKey, []string{name})
	})
	return err
}

// firstCause returns the error of the flag's own parser.
func firstCause(err error) string {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return plainCause(invalid).Error()
	}
	return err.Error()
}

// givenByUser reports whether a flag is on the command line.
func givenByUser(f *pflag.Flag) bool { return f != nil && f.Changed && f.Annotations[envKey] == nil }

func progressFlag(c *cobra.Command, v *string) {
	c.Flags().StringVar(v, "progress", ui.ProgressAuto,
		"`HOW`: how to show progress on stderr: auto (default; a bar in a terminal, otherwise plain), plain (lines of text), json or none")
	section(c.Flags(), sectionHere, "progress")
	complete(c, "progress", ui.ProgressAuto, ui.ProgressPlain, ui.ProgressJSON, ui.ProgressNone)
}

// progress returns the display that --progress selects. Close it before printing anything else.
func (a *app) progress(kind string) (ui.Progress, error) {
	p, err := ui.NewProgress(kind, a.stderr)
	if err != nil {
		return nil, usagef("--progress %w", err)
	}
	return p, nil
}
