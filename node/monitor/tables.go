package monitor

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/model"
)

// tables has the metrics of the jobs that commit to a table. A series exists only after such a job.
type tables struct {
	deleted *prometheus.CounterVec
	last    *prometheus.GaugeVec
	names   []string // of the tables with series, the least recent first
}

const (
	tableLabel = "table"
	maxTables  = 1000
)

func (m Metrics) tables() *tables {
	// The ids of snapshots are labels, because a value would lose digits.
	last := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: prefix + "table_last_commit_timestamp_seconds",
		Help: "When a job committed to a table last, with the snapshots that it read and committed."},
		[]string{tableLabel, "snapshot_before", "snapshot_after"})
	return &tables{last: register(m, last), deleted: m.counter("table_rows_deleted_total",
		"Deleted rows that the jobs which committed to a table left out.", tableLabel)}
}

// ended counts a job that has ended.
func (t *tables) ended(r *model.Receipt) {
	if r.Table == nil || r.Table.After == "" {
		return
	}
	name := strings.ToValidUTF8(r.Table.Name, "\uFFFD")
	t.names = append(slices.DeleteFunc(t.names, func(other string) bool { return other == name }), name)
	if len(t.names) > maxTables {
		t.deleted.DeleteLabelValues(t.names[0])
		t.last.DeletePartialMatch(prometheus.Labels{tableLabel: t.names[0]})
		t.names = t.names[1:]
	}
	t.deleted.WithLabelValues(name).Add(float64(r.Deleted))
	t.last.DeletePartialMatch(prometheus.Labels{tableLabel: name})
	t.last.WithLabelValues(name, r.Table.Before, r.Table.After).Set(float64(r.Ended.Unix()))
}
