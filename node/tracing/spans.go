package tracing

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
)

// addSpans makes the span of a job, and below it those of its planning, its stages and its publish. A part that had not
// ended when the job stopped ends with the job, and has its failure.
func addSpans(tracer trace.Tracer, st *model.JobStatus) {
	r := history.Of(*st)
	r.RemoveValues()
	parent := propagation.TraceContext{}.Extract(context.Background(),
		propagation.MapCarrier{"traceparent": st.TraceParent})
	add := func(name string, from, to time.Time, a attributes) context.Context {
		ctx, span := tracer.Start(parent, valid(name), trace.WithTimestamp(from), trace.WithAttributes(a...))
		if to.IsZero() && r.Failure != nil {
			span.SetStatus(codes.Error, valid(r.Failure.Message))
		}
		span.End(trace.WithTimestamp(cmp.Or(to, r.Ended)))
		return ctx
	}
	parent = add("sluice "+string(r.Kind), r.Submitted, time.Time{}, jobAttributes(&r))
	if len(r.Stages) == 0 {
		add("plan", r.Submitted, time.Time{}, nil)
		return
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

// attributes are those of a span.
type attributes []attribute.KeyValue

// text adds a text unless it is empty.
func (a *attributes) text(key, v string) {
	if v != "" {
		*a = append(*a, attribute.String(key, valid(v)))
	}
}

func (a *attributes) count(key string, v int64) { *a = append(*a, attribute.Int64(key, v)) }

func (a *attributes) seconds(key string, v float64) { *a = append(*a, attribute.Float64(key, v)) }

// valid returns a text that the protocol accepts, without the secrets of URLs. Paths need not be UTF-8.
func valid(s string) string { return strings.ToValidUTF8(redact.URLs(s), "\uFFFD") }
