package main

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"

	"github.com/spf13/cobra"
)

// newPrepareVolumes returns the command of the init container in pods that mount a lake. They have no fsGroup, and the
// image has no chgrp.
func (a *app) newPrepareVolumes() *cobra.Command {
	var group int
	c := &cobra.Command{
		Use: "prepare-volumes DIR...", Short: "Let a group write to new volumes", Hidden: true,
		RunE: func(_ *cobra.Command, dirs []string) error {
			for _, dir := range dirs {
				// A file server can refuse root, and still let the pod write. Otherwise the pod's next container fails.
				if err := prepareVolume(dir, group); err != nil {
					a.logger(slog.LevelWarn).Warn("the volume keeps its permissions", "error", err)
				}
			}
			return nil
		},
	}
	c.Flags().IntVar(&group, "group", os.Getegid(), "number `GID` of the group (default: the group of this process)")
	section(c.Flags(), sectionHere, "group")
	return c
}

// prepareVolume gives an empty directory the group and the mode that fsGroup would give it. It leaves a directory with
// files as it is, since somebody has chosen its permissions.
func prepareVolume(path string, group int) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }() // nothing was written
	names, err := dir.Readdirnames(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if slices.ContainsFunc(names, func(name string) bool { return name != "lost+found" }) {
		return nil
	}
	info, err := dir.Stat()
	if err != nil {
		return err
	}
	if err := dir.Chown(-1, group); err != nil {
		return err
	}
	return dir.Chmod(info.Mode() | 0o070 | fs.ModeSetgid)
}
