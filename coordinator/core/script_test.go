package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
)

// TestScripts runs the stories in testdata/scripts. After every command the state is compared with that of a
// replay of the journal, so each of them tests a restart in each of its states as well.
//
// Commands, several to a block:
//
//	submit JOB [key=K] [inputs=N] [replicas=N] [pool=P] [max-threads=N] [max-scratch=MIB] [mode=M]
//	plan JOB splits=N [kind=none] [execution=fused] [staging]       plan-failed JOB [type=COLUMN=TYPE]
//	plan JOB splits=N rewrite=N [superseded=N] [search] [nothing]      (see withChange; superseded: in each split)
//	plan JOB stages=2!|<0!|<1            (2 splits, then stages that read others; ! means that it runs a query)
//	register X [threads=N] [slots=N] [memory=MIB] [host=H] [prev=N] [leaving] [duckdb] [held=ATTEMPT,...]
//	           [running=ATTEMPT,...] [version=N]      (of its release; see model.CurrentVersion)
//	map X ATTEMPT [rows=N] [as=N]        write X ATTEMPT [rows=N] [in=N]     (as: an older incarnation)
//	fail X ATTEMPT REASON [as=N] [type=COLUMN=TYPE]       (map and write also take masked=N: rows that are left out)
//	fetch-failed X ATTEMPT source=ATTEMPT holder=X@N [unreachable]
//	copied X ATTEMPT                     copy-failed X ATTEMPT       stalled X
//	broken X   beat X [as=N] [disk-full]   suspect X   leaving X   cancel JOB
//	done JOB STEP [committed]        step-failed JOB STEP REASON [stale]
//	sleep DURATION     until-deadline    restart     jobs     executors     receipt JOB
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/scripts", func(t *testing.T, path string) {
		e := newEnv(t, Config{})
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			e.t = t
			var out strings.Builder
			for _, line := range append([]string{d.Cmd + argsText(d)}, strings.Split(d.Input, "\n")...) {
				line = strings.TrimSpace(line)
				if line == "" {
					continue
				}
				if d.Input != "" {
					fmt.Fprintf(&out, "> %s\n", line)
				}
				out.WriteString(e.command(line))
				e.checkReplay()
			}
			return out.String()
		})
	})
}

func argsText(d *datadriven.TestData) string {
	var b strings.Builder
	for _, a := range d.CmdArgs {
		b.WriteString(" " + a.Key)
		if len(a.Vals) > 0 {
			b.WriteString("=" + strings.Join(a.Vals, ","))
		}
	}
	return b.String()
}

// args are the words of a command: positional ones, and key=value.
type args struct {
	t     failer
	line  string
	words []string
	keys  map[string]string
}

func parse(t failer, line string) args {
	a := args{t: t, line: line, keys: map[string]string{}}
	for _, f := range strings.Fields(line) {
		if k, v, ok := strings.Cut(f, "="); ok {
			a.keys[k] = v
		} else {
			a.words = append(a.words, f)
		}
	}
	return a
}

func (a args) word(i int) string {
	if i >= len(a.words) {
		a.t.Fatalf("%q: too few words", a.line)
	}
	return a.words[i]
}

func (a args) number(key string, def int) int {
	v, ok := a.keys[key]
	if !ok {
		return def
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		a.t.Fatalf("%q: %v", a.line, err)
	}
	return n
}

func (a args) has(word string) bool { return slices.Contains(a.words, word) }

func (a args) attempt(s string) model.AttemptID {
	id, err := model.ParseAttemptID(s)
	if err != nil {
		a.t.Fatalf("%q: %v", a.line, err)
	}
	return id
}

func (a args) attempts(key string) []model.AttemptID {
	var ids []model.AttemptID
	if a.keys[key] != "" {
		for _, s := range strings.Split(a.keys[key], ",") {
			ids = append(ids, a.attempt(s))
		}
	}
	return ids
}

// graph makes a plan with stages.
func (a args) graph(job model.JobID, text string) layout.Job {
	p := testPlan(job, model.PartitionHash, 0)
	for i, word := range strings.Split(text, "|") {
		s := model.Stage{Name: fmt.Sprint("s", i), Conf: p.Conf}
		s.Conf.Partitioning = model.Partitioning{Kind: model.PartitionHash, N: 16, By: []string{"x"}}
		word, program := strings.CutSuffix(word, "!")
		if program {
			s.Program = &model.Program{SQL: "select 1", Reads: []model.ProgramTable{{Name: "t"}}}
		}
		needs, reads := strings.CutPrefix(word, "<")
		for _, n := range strings.Split(needs, "+") {
			v, err := strconv.Atoi(n)
			if err != nil {
				a.t.Fatalf("%q: %v", a.line, err)
			}
			if reads {
				s.Needs = append(s.Needs, v)
			} else {
				s.Splits = v
			}
		}
		p.Splits = append(p.Splits, testPlan(job, model.PartitionHash, s.Splits).Splits...)
		p.Stages = append(p.Stages, s)
	}
	p.InputRows = int64(len(p.Splits)) * splitRows
	return p
}

func (e *env) command(line string) string {
	a := parse(e.t, line)
	job := func() model.JobID { return model.JobID(a.word(1)) }
	switch a.words[0] {
	case "submit":
		spec := model.JobSpec{Name: "n", Key: a.keys["key"], Out: "/out", Verify: model.VerifyRows,
			PartitionBy: []string{"type"}}
		spec.Mode = model.Mode(a.keys["mode"])
		spec.Pool = a.keys["pool"]
		spec.Replicas = a.number("replicas", 0)
		spec.MaxThreads = a.number("max-threads", 0)
		spec.MaxScratch = model.Size(a.number("max-scratch", 0)) * mib
		for i := range a.number("inputs", 1) {
			spec.Input = append(spec.Input, fmt.Sprintf("/in/%d", i))
		}
		return describe(e.handle(Submit{Job: job(), UUID: "u", Request: a.keys["request"], Spec: spec}))
	case "plan":
		kind := model.PartitionValue
		if a.keys["kind"] == "none" {
			kind = model.PartitionNone
		}
		p := testPlan(job(), kind, a.number("splits", 2))
		p.Conf.Execution = model.Execution(a.keys["execution"])
		if graph := a.keys["stages"]; graph != "" {
			p = a.graph(job(), graph)
		}
		if a.has("staging") {
			p.Staging = &layout.StagedResult{Dir: "/in"}
		}
		if n := a.number("rewrite", -1); n >= 0 {
			p = withChange(p, n, int64(a.number("superseded", 0)))
			if a.has("search") {
				p.Change.Search = &model.JobConf{Reading: model.Reading{Where: "x = 1"}}
			}
			if a.has("nothing") {
				p = layout.Job{Nothing: "no row matches", Change: p.Change}
			}
		}
		return describe(e.handle(Planned{Job: job(), Plan: p}))
	case "plan-failed":
		f := model.Failf(model.ReasonInput, "/in/1: not a Parquet file")
		f.Type = a.keys["type"]
		return describe(e.handle(PlanFailed{Job: job(), Failure: *f}))
	case "cancel":
		return describe(e.handle(Cancel{Job: job(), Reason: "by hand"}))
	case "done":
		return describe(e.handle(PublishDone{Job: job(), Step: commit.Step(a.word(2)), Result: commit.StepResult{
			Record: commit.RecordRef{Path: "/out/_sluice/record"}, Files: 2, Rows: 200, Committed: len(a.words) > 3}}))
	case "step-failed":
		f := model.Failf(model.Reason(a.word(3)), "step went wrong")
		f.Stale = a.has("stale")
		return describe(e.handle(PublishFailed{Job: job(), Step: commit.Step(a.word(2)), Failure: *f}))
	case "launchers":
		return describe(e.handle(map[string]Launchers{"queued": {Queued: true}, "ended": {Ended: "srun has ended"}}[a.word(1)]))
	case "sleep":
		d, err := time.ParseDuration(a.word(1))
		if err != nil {
			e.t.Fatal(err)
		}
		e.now = e.now.Add(d)
		return describe(e.handle(Tick{}))
	case "until-deadline":
		at, ok := e.core.NextDeadline()
		if !ok {
			return "no deadline\n"
		}
		s := fmt.Sprintf("after %v\n", at.Sub(e.now))
		e.now = at
		return s + describe(e.handle(Tick{}))
	case "restart":
		return describe(e.restart())
	case "jobs", "executors", "receipt":
		return e.show(a)
	}
	return e.executorCommand(a)
}

func (e *env) executorCommand(a args) string {
	x := model.ExecutorID(a.word(1))
	on := e.incarnation(x)
	on.Number = uint64(a.number("as", int(on.Number)))
	switch a.words[0] {
	case "register":
		e.session++
		e.sessions[x] = e.session
		r := message.Register{Executor: x, Previous: uint64(a.number("prev", 0)), Addr: string(x) + ":1", HostID: "h",
			Node:    a.keys["node"],
			Threads: a.number("threads", 2), Slots: a.number("slots", 1), Memory: int64(a.number("memory", 0)) * mib,
			Running: a.attempts("running"), Leaving: a.has("leaving"), Version: a.number("version", Version)}
		if a.has("duckdb") {
			r.DuckDB = "v1.5.0"
		}
		if host, ok := a.keys["host"]; ok {
			r.HostID = host
		}
		for _, id := range a.attempts("held") {
			r.Held = append(r.Held, message.HeldOutput{Attempt: id, Segments: mapOutput(id).Segments})
		}
		return describe(e.handle(Received{Session: e.session, Message: r}))
	case "map":
		o := mapOutput(a.attempt(a.word(2)))
		o.Filtered = int64(a.number("masked", 0))
		o.Buckets[1].Rows -= o.Filtered
		o.Rows = int64(a.number("rows", int(o.Rows-o.Filtered)))
		return describe(e.receive(message.MapFinished{Incarnation: on, Output: o}))
	case "write":
		id := a.attempt(a.word(2))
		inRows := int64(0)
		masked := a.number("masked", 0)
		if id.Task.Stage == 0 || masked > 0 {
			inRows = splitRows
		}
		o := writeOutput(id, int64(a.number("rows", splitRows-masked)), int64(a.number("in", int(inRows))))
		o.Filtered = int64(masked)
		return describe(e.receive(message.WriteFinished{Incarnation: on, Output: o}))
	case "fail":
		f := model.Failf(model.Reason(a.word(3)), "it broke")
		f.Type = a.keys["type"]
		return describe(e.receive(message.AttemptFailed{Incarnation: on, Attempt: a.attempt(a.word(2)), Failure: *f}))
	case "fetch-failed":
		holder, number, _ := strings.Cut(a.keys["holder"], "@")
		n, err := strconv.ParseUint(number, 10, 64)
		if err != nil {
			e.t.Fatal(err)
		}
		f := model.Failf(model.ReasonFetchFailed, "cannot read")
		f.Fetch = &model.FetchFailed{Holder: model.Incarnation{Executor: model.ExecutorID(holder), Number: n},
			Attempt: a.attempt(a.keys["source"]), Cause: "bad checksum",
			Damaged: !a.has("unreachable")}
		if a.has("unreachable") {
			f.Fetch.Cause = "connection refused"
		}
		return describe(e.receive(message.AttemptFailed{Incarnation: on, Attempt: a.attempt(a.word(2)), Failure: *f}))
	case "broken":
		s := e.sessions[x]
		delete(e.sessions, x)
		return describe(e.handle(StreamBroken{Incarnation: on, Session: s}))
	case "beat":
		return describe(e.handle(Received{Session: e.sessions[x], Message: message.Heartbeat{
			Incarnation: on, Scratch: message.Scratch{Low: a.has("disk-full")}}}))
	case "stalled":
		return describe(e.handle(Received{Session: e.sessions[x], Message: message.Heartbeat{
			Incarnation: on, Stalled: "the scratch disk does not answer"}}))
	case "copied":
		id := a.attempt(a.word(2))
		return describe(e.receive(message.OutputCopied{Incarnation: on,
			Output: message.HeldOutput{Attempt: id, Segments: mapOutput(id).Segments}}))
	case "copy-failed":
		return describe(e.receive(message.CopyFailed{Incarnation: on, Attempt: a.attempt(a.word(2)),
			Failure: *model.Failf(model.ReasonIO, "no")}))
	case "suspect":
		return describe(e.handle(Suspected{Executor: x}))
	case "leaving":
		return describe(e.receive(message.Leaving{Incarnation: on}))
	}
	e.t.Fatalf("unknown command %q", a.line)
	return ""
}

func (e *env) show(a args) string {
	var b strings.Builder
	switch a.words[0] {
	case "jobs":
		for _, j := range e.core.Jobs() {
			fmt.Fprintf(&b, "%s %s", j.Job, j.State)
			if j.Detail != "" {
				fmt.Fprintf(&b, " (%s)", j.Detail)
			}
			for _, s := range j.Stages {
				fmt.Fprintf(&b, " | %s %d/%d running=%d failed=%d lost=%d rows=%d/%d", s.Kind, s.Done, s.Tasks, s.Running, s.Failed,
					s.Lost, s.Rows, s.RowsGoal)
			}
			if j.Failure != nil {
				fmt.Fprintf(&b, "\n  %s: %s", j.Failure.Reason, j.Failure.Message)
			}
			b.WriteString("\n")
		}
	case "executors":
		for _, x := range e.core.Executors() {
			state := x.State
			if x.Why != "" {
				state += ": " + x.Why
			}
			fmt.Fprintf(&b, "%s@%d %s running=%d outputs=%d\n", x.Executor, x.Incarnation, state, x.Running, x.Outputs)
		}
	case "receipt":
		j, _ := e.core.Job(model.JobID(a.word(1)))
		if j.Receipt == nil {
			return "none\n"
		}
		r := *j.Receipt
		fmt.Fprintf(&b, "%s rows=%d/%d files=%d/%d maps=%d writes=%d retries=%d partitions=%d hash=%d/%d hot=%v sizes=%v\n",
			r.State, r.RowsIn, r.RowsOut, r.FilesIn, r.FilesOut, r.MapTasks, r.Tasks, r.Retries, r.Partitions, r.Hash.Rows,
			r.Hash.RowSum, r.HotKeys, r.FileSizes)
		if r.Changes != nil {
			fmt.Fprintf(&b, "mode=%s filtered=%d %+v\n", r.Mode, r.Filtered, *r.Changes)
		}
	}
	return b.String()
}
