package tracing

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	commonv1 "go.opentelemetry.io/proto/otlp/common/v1"
	resourcev1 "go.opentelemetry.io/proto/otlp/resource/v1"
	tracev1 "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
)

// The sizes of ids.
const (
	traceBytes = 16
	spanBytes  = 8
)

// parent is the span of the program that started a job.
type parent struct {
	trace, span []byte
	sampled     bool
}

// parseParent reads the W3C header traceparent. As that specification requires, an invalid one is no parent.
func parseParent(header string) (p parent, ok bool) {
	parts := strings.Split(header, "-")
	tooLong := parts[0] == "00" && len(parts) > 4 // only later versions may have more fields
	if len(parts) < 4 || parts[0] == "ff" || tooLong {
		return parent{}, false
	}
	var fields [4][]byte
	for i, size := range []int{1, traceBytes, spanBytes, 1} {
		var err error
		fields[i], err = hex.DecodeString(parts[i])
		if err != nil || len(fields[i]) != size {
			return parent{}, false
		}
		if isID := size > 1; isID && slices.Max(fields[i]) == 0 {
			return parent{}, false
		}
	}
	return parent{trace: fields[1], span: fields[2], sampled: fields[3][0]&1 != 0}, true
}

func newID(size int) []byte {
	id := make([]byte, size)
	_, _ = rand.Read(id) // never fails: crypto/rand ends the process instead
	return id
}

// traceOf returns the trace of an ended job, or nil if the sampler leaves it out. The message has the same fields as
// the request of OTLP, whose package would link a gateway for HTTP, too.
func (c *Config) traceOf(st *model.JobStatus) *tracev1.TracesData {
	p, hasParent := parseParent(st.TraceParent)
	if !hasParent {
		p.trace = newID(traceBytes)
	}
	if !hasParent || !c.byParent {
		const bits = 53 // that a float64 has
		p.sampled = float64(binary.BigEndian.Uint64(p.trace[8:])>>(64-bits)) < c.ratio*(1<<bits)
	}
	if !p.sampled {
		return nil
	}
	var resource attributes
	for _, key := range slices.Sorted(maps.Keys(c.resource)) {
		resource.text(key, c.resource[key])
	}
	return &tracev1.TracesData{ResourceSpans: []*tracev1.ResourceSpans{{
		Resource: &resourcev1.Resource{Attributes: resource},
		ScopeSpans: []*tracev1.ScopeSpans{{
			Scope: &commonv1.InstrumentationScope{Name: "sluice", Version: version.Version},
			Spans: spansOf(history.Of(*st), p),
		}},
	}}}
}

// spansOf returns the span of a job, followed by those of its planning, its stages and its publish. A part that had not
// ended when the job stopped ends with the job, and has its failure.
func spansOf(r history.Record, p parent) (spans []*tracev1.Span) {
	add := func(name string, from, to time.Time, a attributes) {
		s := &tracev1.Span{
			TraceId: p.trace, SpanId: newID(spanBytes), ParentSpanId: p.span, Name: valid(name),
			Kind: tracev1.Span_SPAN_KIND_INTERNAL, Attributes: a,
			StartTimeUnixNano: uint64(from.UnixNano()), EndTimeUnixNano: uint64(cmp.Or(to, r.Ended).UnixNano()),
		}
		if len(spans) > 0 {
			s.ParentSpanId = spans[0].GetSpanId()
		}
		if to.IsZero() && r.Failure != nil {
			s.Status = &tracev1.Status{Code: tracev1.Status_STATUS_CODE_ERROR, Message: valid(r.Failure.Message)}
		}
		spans = append(spans, s)
	}
	add("sluice "+string(r.Kind), r.Submitted, time.Time{}, jobAttributes(&r))
	if len(r.Stages) == 0 {
		add("plan", r.Submitted, time.Time{}, nil)
		return spans
	}
	if began := r.Stages[0].Started; !began.IsZero() { // else a coordinator of an earlier version has planned it
		add("plan", r.Submitted, began, nil)
	}
	for i := range r.Stages {
		if g := &r.Stages[i]; !g.Started.IsZero() {
			add(fmt.Sprintf("stage %d: %s", g.Stage, cmp.Or(g.Name, string(g.Kind))), g.Started, g.Finished,
				stageAttributes(g))
		}
	}
	if last := &r.Stages[len(r.Stages)-1]; last.Kind != model.TaskMap && !last.Finished.IsZero() {
		add("publish", last.Finished, time.Time{}, nil)
	}
	return spans
}

func jobAttributes(r *history.Record) (a attributes) {
	s := r.Summary()
	a.text("sluice.job.id", string(s.Job))
	a.text("sluice.job.name", s.Name)
	a.text("sluice.job.state", string(s.State))
	a.text("sluice.job.pool", s.Pool)
	a.text("sluice.job.out", s.Out)
	a.text("user.name", s.User)
	if r.Failure != nil {
		a.text("error.type", string(r.Failure.Reason))
	}
	if c := r.Receipt; c != nil && c.Table != nil {
		a.text("sluice.table.snapshot_before", c.Table.Before)
		a.text("sluice.table.snapshot_after", c.Table.After)
	}
	if c := s.Changes; c != nil {
		a.count("sluice.rows_inserted", c.Inserted)
		a.count("sluice.rows_replaced", c.Replaced)
		a.count("sluice.rows_superseded", c.Superseded)
		a.count("sluice.rows_removed", c.Removed)
	}
	a.count("sluice.rows_in", s.RowsIn)
	a.count("sluice.rows_out", s.RowsOut)
	a.count("sluice.bytes_in", s.BytesIn)
	a.count("sluice.bytes_out", s.BytesOut)
	a.count("sluice.files_out", s.FilesOut)
	a.count("sluice.retries", int64(s.Retries))
	a.count("sluice.spills", int64(s.Spills))
	return a
}

func stageAttributes(g *model.StageStatus) (a attributes) {
	a.count("sluice.tasks", int64(g.Tasks))
	a.count("sluice.attempts", int64(g.Attempts))
	a.count("sluice.rows", g.Rows)
	a.count("sluice.bytes", g.Bytes)
	a.count("sluice.spills", int64(g.Spills))
	a.count("sluice.spilled_bytes", g.SpilledBytes)
	if q := g.TaskSeconds; q != nil {
		a.seconds("sluice.task_seconds.median", q.Median)
		a.seconds("sluice.task_seconds.max", q.Max)
	}
	if w := g.WorkSeconds; w != nil {
		a.seconds("sluice.work_seconds.reading", w.Reading)
		a.seconds("sluice.work_seconds.shuffling", w.Shuffling)
		a.seconds("sluice.work_seconds.writing", w.Writing)
		a.seconds("sluice.work_seconds.waiting", w.Waiting)
		a.seconds("sluice.work_seconds.computing", w.Computing)
	}
	return a
}

// attributes are those of a span or of a resource.
type attributes []*commonv1.KeyValue

func (a *attributes) add(key string, v *commonv1.AnyValue) {
	*a = append(*a, &commonv1.KeyValue{Key: valid(key), Value: v})
}

// text adds a text unless it is empty.
func (a *attributes) text(key, v string) {
	if v != "" {
		a.add(key, &commonv1.AnyValue{Value: &commonv1.AnyValue_StringValue{StringValue: valid(v)}})
	}
}

func (a *attributes) count(key string, v int64) {
	a.add(key, &commonv1.AnyValue{Value: &commonv1.AnyValue_IntValue{IntValue: v}})
}

func (a *attributes) seconds(key string, v float64) {
	a.add(key, &commonv1.AnyValue{Value: &commonv1.AnyValue_DoubleValue{DoubleValue: v}})
}

// valid returns a text that the protocol accepts, without the secrets of URLs. Paths need not be UTF-8.
func valid(s string) string { return strings.ToValidUTF8(redact.URLs(s), "\uFFFD") }
