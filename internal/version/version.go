// Package version states which build of Sluice is running.
package version

import (
	"regexp"
	"runtime"
	"runtime/debug"

	"github.com/sluice-engine/sluice/internal/timezone"
)

const unknownCommit = "unknown"

// The Makefile sets both variables through the linker (-X), and reads its default for Version from this file.
var (
	// Version is the number of the release. The Python package and the Helm chart have the same one.
	Version = "0.11.0"
	// Commit is the hash of the commit that was built, with the suffix "-dirty" if files were changed, or "unknown". In a
	// binary of `go install` or `go build` it comes from the build information that the Go command stores.
	Commit = unknownCommit
)

func init() {
	if info, ok := debug.ReadBuildInfo(); ok && Commit == unknownCommit {
		Commit = commitOf(info)
	}
}

// pseudoVersion matches the end of the version that the Go command gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

// commitOf returns the commit in the build information. That has no revision where the source is not a git work tree,
// as in the module cache, but the version of the module can contain one.
func commitOf(info *debug.BuildInfo) string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if revision := settings["vcs.revision"]; revision != "" {
		if settings["vcs.modified"] == "true" {
			return revision + "-dirty"
		}
		return revision
	}
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		return match[1]
	}
	return unknownCommit
}

// String is the line that `sluice version` prints: version, commit, the Go release, the platform and the time zones.
func String() string {
	return "sluice " + Version + " (" + Commit + ", " +
		runtime.Version() + ", " + runtime.GOOS + "/" + runtime.GOARCH + ", time zones " + timezone.Release + ")"
}
