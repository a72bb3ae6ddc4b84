package monitor

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/proto/transport"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/metrics.md again")

const manualPath = "../../docs/reference/metrics.md"

const manualIntroduction = `# Metrics

These are all the Prometheus metrics of Sluice. [Monitoring](../operate/monitoring.md#collect-prometheus-metrics) shows
you how to collect them. Coordinators and executors also serve the usual metrics of the Go runtime and of the process.
A metric with labels may be missing until there is something to count.

<!-- go test ./node/monitor -rewrite writes this page from the code. -->
`

// sections has the metrics that each method of Metrics registers, and says where users find them.
var sections = []struct {
	method, title, where string
	register             func(Metrics)
}{
	{"Cluster", "The cluster", "Coordinators serve these. Only the leader has those of jobs, tasks and executors, " +
		"so you can sum over all\ncoordinators. A `--metrics-file` has the two with the label `name`.",
		func(m Metrics) { m.Cluster(Cluster{}) }},
	{"Jobs", "Jobs", "Each coordinator counts these while it leads. A `--metrics-file` has them, too.",
		func(m Metrics) { m.Jobs() }},
	{"Attempts", "The work of tasks", "Executors serve these, and a `--metrics-file` has them for a job in one " +
		"process. A task that is repeated\ncounts again.", func(m Metrics) { m.Attempts(nil) }},
	{"Throttled", "Object stores", "Coordinators and executors serve this, each for its own requests. A " +
		"`--metrics-file` has it, too.", func(m Metrics) { m.Throttled() }},
	{"Resources", "Memory and scratch space", "Executors serve these.", func(m Metrics) { m.Resources(disk{}, 1) }},
	{"Protect", "Access", "Coordinators and executors serve these.",
		func(m Metrics) { m.Protect(&transport.Protection{}) }},
	{"Keep", "Keeping tables in shape", "`sluice keep` serves these, or writes them to its `--metrics-file`.",
		func(m Metrics) { m.Keep() }},
}

// collected is a prometheus.Registerer that only remembers its collectors.
type collected struct {
	prometheus.Registerer
	all []prometheus.Collector
}

func (c *collected) Register(one prometheus.Collector) error {
	c.MustRegister(one)
	return nil
}

func (c *collected) MustRegister(some ...prometheus.Collector) { c.all = append(c.all, some...) }

// description matches prometheus.Desc.String, which is the only way to read a description.
var description = regexp.MustCompile(
	`^Desc{fqName: "(\w+)", help: (".*"), unit: "", constLabels: {(.*)}, variableLabels: {(.*)}}$`)

// tableOf returns a table of the metrics of some collectors, ordered by name.
func tableOf(t *testing.T, collectors ...prometheus.Collector) string {
	t.Helper()
	var rows []string
	for _, c := range collectors {
		kind := "gauge"
		switch c.(type) {
		case *prometheus.CounterVec:
			kind = "counter"
		case *prometheus.HistogramVec:
			kind = "histogram"
		}
		descriptions := make(chan *prometheus.Desc, 1000)
		c.Describe(descriptions)
		close(descriptions)
		for d := range descriptions {
			rows = append(rows, rowOf(t, d, kind))
		}
	}
	slices.Sort(rows)
	return "| metric | type | labels | meaning |\n|---|---|---|---|\n" + strings.Join(rows, "")
}

func rowOf(t *testing.T, d *prometheus.Desc, kind string) string {
	t.Helper()
	m := description.FindStringSubmatch(d.String())
	if m == nil {
		t.Fatalf("%s has an unknown form", d)
	}
	help, err := strconv.Unquote(m[2])
	if err != nil {
		t.Fatal(err)
	}
	if strings.HasSuffix(m[1], "_total") != (kind == "counter") {
		t.Errorf("%s is a %s, but the names of counters, and no others, end in _total", m[1], kind)
	}
	pairs := strings.FieldsFunc(m[3]+","+m[4], func(r rune) bool { return r == ',' })
	labels := lists.Of(pairs, func(pair string) string {
		name, _, _ := strings.Cut(pair, "=")
		return "`" + name + "`"
	})
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n", m[1], kind, strings.Join(labels, ", "), help)
}

func TestTheManualListsEveryMetric(t *testing.T) {
	want := manualIntroduction + "\n## Every process\n\n" + tableOf(t, New(nil).Registerer.(*prometheus.Registry))
	for _, s := range sections {
		var c collected
		s.register(Metrics{Registerer: &c})
		want += fmt.Sprintf("\n## %s\n\n%s\n\n%s", s.title, s.where, tableOf(t, c.all...))
	}
	if *rewrite {
		if err := os.WriteFile(manualPath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(manualPath)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("docs/reference/metrics.md is out of date: go test ./node/monitor -rewrite")
	}
}

func TestEachGroupOfMetricsHasASection(t *testing.T) {
	known := []string{"Register", "MustRegister", "Unregister", "Gather", "Process"} // these add no metric of Sluice
	for _, s := range sections {
		known = append(known, s.method)
	}
	for method := range reflect.TypeFor[Metrics]().Methods() {
		if !slices.Contains(known, method.Name) {
			t.Errorf("the manual lacks the metrics of Metrics.%s: add them to sections", method.Name)
		}
	}
}
