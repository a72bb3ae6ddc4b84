package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
)

// Cluster answers what a coordinator process knows at the moment.
type Cluster struct {
	// Leads reports whether this process leads. Known reports whether any leader is known.
	Leads, Known func() bool
	// The other functions return the state of the cluster. They are called only while this process leads.
	Jobs      func(context.Context) ([]model.JobStatus, error)
	Executors func(context.Context) ([]model.ExecutorStatus, error)
	Successes func(context.Context) (map[string]core.LastSuccess, error)
	Wanted    func(context.Context) (int, error)
}

// clusterState has the metrics of a coordinator process. Only the leader knows jobs and executors, so their metrics
// exist there alone, and a sum over all coordinators is right.
type clusterState struct{ Cluster }

// The metrics that are read on request.
var (
	leaderDesc = gauge("leader", "Is 1 if this coordinator leads, else 0.")
	knownDesc  = gauge("leader_known", "Is 1 if this coordinator leads or knows the leader, else 0.")
	jobsDesc   = gauge("jobs", "Jobs that have not ended, by state.", "state")
	tasksDesc  = gauge("tasks", "Tasks of running jobs that wait for an executor, or run.", "state")
	execDesc   = gauge("executors", "Executors that the coordinator knows, by state.", "state")
	wantedDesc = gauge("executors_wanted",
		"Executors that hold the map outputs and that the tasks can use, for autoscaling. It is 0 only if no job is active.")
	progressDesc = gauge("job_progress_ratio", "The finished part of each job that has not ended, from 0 to 1.", "id")
	successDesc  = prometheus.NewDesc(lastSuccess, lastSuccessHelp, []string{nameLabel}, nil)
	setAsideDesc = prometheus.NewDesc(setAside, setAsideHelp, []string{nameLabel}, nil)
)

// scrapeTimeout limits the time in which the coordinator answers for one request.
const scrapeTimeout = 5 * time.Second

// Cluster registers the metrics of a coordinator process. The function that it returns counts that the process has
// become the leader.
func (m Metrics) Cluster(c Cluster) (leads func()) {
	m.MustRegister(&clusterState{Cluster: c})
	changes := m.counter("leader_changes_total", "Times that this coordinator became the leader.").WithLabelValues()
	return changes.Inc
}

// Describe implements prometheus.Collector.
func (c *clusterState) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{leaderDesc, knownDesc, jobsDesc, tasksDesc, execDesc, wantedDesc,
		progressDesc, successDesc, setAsideDesc} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *clusterState) Collect(ch chan<- prometheus.Metric) {
	set := func(d *prometheus.Desc, v int, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v), labels...)
	}
	leads := c.Leads()
	set(leaderDesc, number(leads))
	set(knownDesc, number(leads || c.Known()))
	if !leads {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	c.collectSuccesses(ctx, ch)
	jobs, err := c.Jobs(ctx)
	if err != nil {
		return // this process has just lost the leadership, or stops
	}
	executors, err := c.Executors(ctx)
	if err != nil {
		return
	}
	jobs = slices.DeleteFunc(jobs, func(j model.JobStatus) bool { return j.Schedule != nil }) // their runs are the jobs
	states := map[model.JobState]int{model.JobPlanning: 0, model.JobRunning: 0, model.JobPublishing: 0}
	for _, j := range jobs {
		if !j.State.Terminal() {
			states[j.State]++
			ch <- prometheus.MustNewConstMetric(progressDesc, prometheus.GaugeValue, j.Progress.Fraction, string(j.Job))
		}
	}
	for s, n := range states {
		set(jobsDesc, n, string(s))
	}
	t := tasksOf(jobs)
	set(tasksDesc, t.waiting, "waiting")
	set(tasksDesc, t.running, "running")
	known := map[string]int{model.ExecutorAlive: 0}
	for _, e := range executors {
		known[e.State]++
	}
	for s, n := range known {
		set(execDesc, n, s)
	}
	if n, err := c.Wanted(ctx); err == nil {
		set(wantedDesc, n)
	}
}

// tasks counts the tasks of running jobs.
type tasks struct{ waiting, running int }

func tasksOf(jobs []model.JobStatus) (t tasks) {
	for _, j := range jobs {
		if j.State != model.JobRunning {
			continue
		}
		for _, s := range j.Stages {
			t.running += s.Running
			t.waiting += max(s.Tasks-s.Done-s.Running, 0)
		}
	}
	return t
}

func (c *clusterState) collectSuccesses(ctx context.Context, ch chan<- prometheus.Metric) {
	all, err := c.Successes(ctx)
	if err != nil {
		return // this process has just lost the leadership, or stops
	}
	for name, last := range all {
		if last.Regular {
			ch <- prometheus.MustNewConstMetric(successDesc, prometheus.GaugeValue, float64(last.Ended.Unix()), name)
		}
		if last.SetAside != nil {
			ch <- prometheus.MustNewConstMetric(setAsideDesc, prometheus.GaugeValue, float64(*last.SetAside), name)
		}
	}
}

func number(b bool) int {
	if b {
		return 1
	}
	return 0
}
