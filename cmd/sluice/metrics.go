package main

import (
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/monitor"
)

// openMetrics lets a job count its work for the file of --metrics-file, "" for none. The function that it returns
// writes the file when the job has ended; name is the name that the user gave to the job, or "". A file that cannot be
// written is a warning: the result of the job does not depend on it.
func (a *app) openMetrics(path string, o *embedded.Options) (write func(st model.JobStatus, name string), err error) {
	if path == "" {
		return func(model.JobStatus, string) {}, nil
	}
	if err := a.checkFile("--metrics-file", path); err != nil {
		return nil, err
	}
	if a.metrics == nil { // the counters have the sums of all jobs of this process
		if a.metrics, err = monitor.OpenFile(a.fs, path); err != nil {
			return nil, usagef("--metrics-file: %w", err)
		}
	}
	f := a.metrics
	o.Metrics = &f.Metrics
	return func(st model.JobStatus, name string) {
		if st.State != model.JobSucceeded {
			name = ""
		} else if st.Receipt != nil && st.Receipt.Landing != nil {
			f.SetAside(st.Name, st.Receipt.Landing.NumSetAside)
		}
		if err := f.Write(name, time.Now()); err != nil {
			a.stderr.Line("sluice: --metrics-file: %v", err)
		}
	}, nil
}
