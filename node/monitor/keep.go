package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/node/keep"
)

// Keep has the metrics of `sluice keep`. They are sums over all tables, so their number does not grow with the lake.
type Keep struct {
	rounds, rewrittenFiles, rewrittenBytes, savedFiles, expiredSnapshots, expiredBytes prometheus.Counter
	longestWait, lastRound, files, smallFiles, deleteFiles                             prometheus.Gauge
	tables                                                                             *prometheus.GaugeVec
}

// Keep registers the metrics of `sluice keep`.
func (m Metrics) Keep() *Keep {
	counter := func(name, help string) prometheus.Counter { return m.counter("keep_"+name, help).WithLabelValues() }
	gauges := func(name, help string, labels ...string) *prometheus.GaugeVec {
		return register(m, prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: prefix + "keep_" + name, Help: help}, labels))
	}
	one := func(name, help string) prometheus.Gauge { return gauges(name, help).WithLabelValues() }
	k := &Keep{
		rounds:           counter("rounds_total", "Rounds that have ended."),
		rewrittenFiles:   counter("rewritten_files_total", "Files that compactions have replaced."),
		rewrittenBytes:   counter("rewritten_bytes_total", "Bytes that compactions have read."),
		savedFiles:       counter("saved_files_total", "Files that the tables have fewer after their compactions."),
		expiredSnapshots: counter("expired_snapshots_total", "Expired snapshots of Iceberg, and removed commits of Delta."),
		expiredBytes:     counter("expired_bytes_total", "Bytes that expiries have removed."),
		longestWait: one("longest_wait_seconds",
			"For how long the table that has waited longest was due at the end of the last round."),
		lastRound:   one("last_round_timestamp_seconds", "When the last round has ended, or the first one has begun."),
		files:       one("files", "Data files of all tables before the last round."),
		smallFiles:  one("small_files", "Data files below three quarters of the target size before the last round."),
		deleteFiles: one("delete_files", "Delete files and deletion vectors of all tables before the last round."),
		tables:      gauges("tables", "Tables and directories by their state after the last round.", "state"),
	}
	k.lastRound.SetToCurrentTime()
	return k
}

// Ended counts a round.
func (k *Keep) Ended(r *keep.Round) {
	k.rounds.Inc()
	if !r.DryRun {
		k.rewrittenFiles.Add(float64(r.Work.FilesRewritten))
		k.rewrittenBytes.Add(float64(r.Work.BytesRewritten))
		k.savedFiles.Add(float64(max(r.Work.FilesSaved, 0))) // a file that is too large becomes several
		k.expiredSnapshots.Add(float64(r.Work.SnapshotsExpired))
		k.expiredBytes.Add(float64(r.Work.ExpiredBytes))
	}
	k.longestWait.Set(r.LongestWait)
	k.lastRound.Set(float64(r.Ended.Unix()))
	var files, small, deletes int64
	byState := map[keep.State]int{}
	for _, t := range r.Tables {
		files += t.Files
		small += t.SmallFiles
		deletes += t.DeleteFiles
		byState[t.State]++
	}
	k.files.Set(float64(files))
	k.smallFiles.Set(float64(small))
	k.deleteFiles.Set(float64(deletes))
	for _, state := range keep.States {
		k.tables.WithLabelValues(string(state)).Set(float64(byState[state]))
	}
}
