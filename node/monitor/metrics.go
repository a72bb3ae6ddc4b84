// Package monitor provides what operators watch of a process: its metrics, and an HTTP server for them and for health
// checks.
package monitor

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/sluice-engine/sluice/internal/version"
)

// prefix begins the names of all metrics of Sluice. Those of the Go runtime and of the process have the names that
// dashboards expect.
const prefix = "sluice_"

// Metrics are the metrics of a process. No label contains the id of a job, a path or a user, so that their number does
// not grow with the jobs. The number of names of jobs is limited.
type Metrics struct {
	prometheus.Registerer
	prometheus.Gatherer
}

// New returns the metrics that every process has. All metrics get the labels.
func New(labels prometheus.Labels) Metrics {
	r := prometheus.NewRegistry()
	m := Metrics{r, r}
	if len(labels) > 0 {
		m.Registerer = prometheus.WrapRegistererWith(labels, r)
	}
	build := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: prefix + "build_info", Help: "Is always 1. The label version is the version of this process.",
		ConstLabels: prometheus.Labels{"version": version.Version},
	})
	build.Set(1)
	m.MustRegister(build)
	return m
}

// Process adds the metrics of the Go runtime and of the operating system's process.
func (m Metrics) Process() {
	m.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
}

// counter registers a counter with labels.
func (m Metrics) counter(name, help string, labels ...string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + name, Help: help}, labels)
	return register(m, c)
}

// seconds registers a histogram of times from 0.1 s to about 9 hours.
func (m Metrics) seconds(name, help string, labels ...string) *prometheus.HistogramVec {
	h := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: prefix + name, Help: help, Buckets: prometheus.ExponentialBucketsRange(0.1, 32768, 19),
	}, labels)
	return register(m, h)
}

// register registers a metric, or returns the one with its name: a process can run several jobs, one after the other.
func register[T prometheus.Collector](m Metrics, metric T) T {
	err := m.Register(metric)
	if err == nil {
		return metric
	}
	if known := new(prometheus.AlreadyRegisteredError); errors.As(err, known) {
		if earlier, ok := known.ExistingCollector.(T); ok {
			return earlier
		}
	}
	panic(err) // a mistake in this package
}

// gauge is a metric whose value is read when the metrics are requested.
func gauge(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prefix+name, help, labels, nil)
}
