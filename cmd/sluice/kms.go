package main

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// warnOfShellsKey is for a job that goes to a cluster. The same command encrypts with the key of the shell if it runs in
// this process, so nobody would check the new objects.
func (a *app) warnOfShellsKey(spec model.JobSpec) {
	out, _ := storage.FromPath(spec.Out)
	if mayBeInS3 := out.Scheme == storage.S3 || spec.OutTable != ""; !mayBeInS3 || a.getenv(storage.KMSKeyEnv) == "" {
		return
	}
	a.stderr.Line("sluice: the cluster does not see your %s: its coordinators need that variable, or the new objects "+
		"may get another key", storage.KMSKeyEnv)
}
