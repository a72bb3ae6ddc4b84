package monitor

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/executor"
	"github.com/sluice-engine/sluice/model"
)

// Scratch is the space of an executor for temporary files.
type Scratch interface {
	// Free returns the bytes that attempts may still write. low reports that no attempt should start.
	Free() (free int64, low bool)
	// Used returns the bytes of the files that this process has written and not removed.
	Used() int64
	// Size returns the bytes that the files may have in all.
	Size() int64
}

// Resources registers the metrics of the disks and of the memory that an executor may use.
func (m Metrics) Resources(scratch Scratch, memory int64) {
	value := func(name, help string, read func() float64) {
		m.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: prefix + name, Help: help}, read))
	}
	value("memory_limit_bytes", "Memory that this process may use; process_resident_memory_bytes is what it uses.",
		func() float64 { return float64(memory) })
	value("scratch_free_bytes", "Bytes that tasks may still write to the scratch disks.", func() float64 {
		free, _ := scratch.Free()
		return float64(free)
	})
	value("scratch_size_bytes", "Size of the scratch disks, or their limit.",
		func() float64 { return float64(scratch.Size()) })
	value("scratch_used_bytes", "Bytes of the temporary files of this process.",
		func() float64 { return float64(scratch.Used()) })
}

// attempts count the work of attempts. A repeated attempt counts again, because it is work, too.
type attempts struct {
	ended, readRows, readBytes, shuffled, fetched, refetched, spills *prometheus.CounterVec
	writtenRows, writtenBytes, writtenFiles, requests, requestBytes  *prometheus.CounterVec
	shuffledRows, spilled                                            *prometheus.CounterVec
	time                                                             *prometheus.HistogramVec
	running                                                          prometheus.Gauge
}

// Attempts registers the counters of an executor, and returns a function that calls run and counts its results.
func (m Metrics) Attempts(run executor.RunFunc) executor.RunFunc {
	x := &attempts{
		ended:        m.counter("attempts_total", "Attempts that ended on this executor, by result.", "kind", "result"),
		readRows:     m.counter("read_rows_total", "Rows read from input files."),
		readBytes:    m.counter("read_bytes_total", "Bytes read from input files, as stored."),
		shuffled:     m.counter("shuffle_written_bytes_total", "Bytes of map outputs written to scratch disks."),
		shuffledRows: m.counter("shuffle_written_rows_total", "Rows of map outputs written to scratch disks."),
		fetched:      m.counter("shuffle_read_bytes_total", "Bytes of map outputs read by later tasks.", "from"),
		refetched:    m.counter("fetch_errors_total", "Blocks of map outputs that were damaged or could not be read."),
		spills:       m.counter("spills_total", "Times that a task wrote rows to scratch because its memory was used up."),
		spilled:      m.counter("spilled_bytes_total", "Bytes that tasks wrote to scratch because their memory was used up."),
		writtenRows:  m.counter("written_rows_total", "Rows written to output files."),
		writtenBytes: m.counter("written_bytes_total", "Bytes written to output files."),
		writtenFiles: m.counter("written_files_total", "Output files written."),
		requests:     m.counter("store_requests_total", "Requests to object stores.", "operation"),
		requestBytes: m.counter("store_bytes_total", "Bytes read from object stores and written to them.", "operation"),
		time:         m.seconds("attempt_duration_seconds", "Time of a finished attempt.", "kind"),
		running: prometheus.NewGauge(prometheus.GaugeOpts{Name: prefix + "attempts_running",
			Help: "Attempts that run on this executor."}),
	}
	for _, c := range []*prometheus.CounterVec{x.readRows, x.readBytes, x.shuffled, x.refetched, x.spills, x.writtenRows,
		x.writtenBytes, x.writtenFiles, x.spilled, x.shuffledRows} {
		c.WithLabelValues()
	}
	x.running = register(m, x.running)
	return x.count(run)
}

func (x *attempts) count(run executor.RunFunc) executor.RunFunc {
	return func(ctx context.Context, dir string, memory int64, a model.Assignment,
		progress func(model.Progress)) (model.AttemptResult, error) {
		x.running.Inc()
		defer x.running.Dec()
		began := time.Now()
		r, err := run(ctx, dir, memory, a, progress)
		x.done(ctx, a, r, err, time.Since(began))
		return r, err
	}
}

func (x *attempts) done(ctx context.Context, a model.Assignment, r model.AttemptResult, err error,
	took time.Duration) {
	kind := string(a.Spec.Kind)
	if err != nil {
		result := "failed"
		if ctx.Err() != nil {
			result = "stopped"
		}
		x.ended.WithLabelValues(kind, result).Inc()
		if model.AsFailure(err, model.ReasonInternal).Reason == model.ReasonFetchFailed {
			x.refetched.WithLabelValues().Inc()
		}
		return
	}
	x.ended.WithLabelValues(kind, "finished").Inc()
	x.time.WithLabelValues(kind).Observe(took.Seconds())
	if o := r.Map; o != nil {
		add(x.readRows, o.InRows)
		add(x.readBytes, o.InBytes)
		add(x.shuffled, o.Bytes)
		add(x.shuffledRows, o.Rows)
		add(x.spills, int64(o.Spills))
		add(x.spilled, o.SpilledBytes)
		x.stores(o.Store)
	}
	if o := r.Write; o != nil {
		add(x.readRows, o.InRows)
		add(x.readBytes, o.InBytes)
		add(x.fetched, o.Fetch.LocalBytes, "disk")
		add(x.fetched, o.Fetch.RemoteBytes, "network")
		add(x.refetched, o.Fetch.Refetches)
		add(x.spills, int64(o.Spills))
		add(x.spilled, o.SpilledBytes)
		add(x.writtenRows, o.Rows)
		add(x.writtenBytes, o.Bytes)
		add(x.writtenFiles, o.Files)
		x.stores(o.Store)
	}
}

func (x *attempts) stores(u model.StoreUse) {
	add(x.requests, u.Reads, "read")
	add(x.requests, u.Lists, "list")
	add(x.requests, u.Writes, "write")
	add(x.requests, u.Deletes, "delete")
	add(x.requestBytes, u.BytesRead, "read")
	add(x.requestBytes, u.BytesWritten, "write")
}

// add adds n to a counter. A metric with labels appears when its first value is not zero.
func add(c *prometheus.CounterVec, n int64, labels ...string) {
	if n > 0 {
		c.WithLabelValues(labels...).Add(float64(n))
	}
}
