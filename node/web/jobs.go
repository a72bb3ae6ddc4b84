package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/proto/transport"
)

// pageJobs is the number of ended jobs on one page. maxActive and maxDamaged limit the other lists.
const (
	pageJobs   = 50
	maxActive  = 200
	maxDamaged = 10
)

// filesWait marks a job or a schedule that has left files which need a person.
const filesWait = "files wait"

// search selects jobs.
type search struct {
	text  string
	words []string // of text, in lower case
	state string   // one of states, or ""
	after model.JobID
}

// states are the choices of the search. The first one stands for all states of a job that has not ended.
var states = []string{string(model.JobRunning), string(model.JobSucceeded), string(model.JobFailed),
	string(model.JobCancelled)}

func parseSearch(q url.Values) (search, error) {
	s := search{text: strings.TrimSpace(q.Get("q")), state: q.Get("state"), after: model.JobID(q.Get("after"))}
	s.words = strings.Fields(strings.ToLower(s.text))
	if s.state != "" && !slices.Contains(states, s.state) {
		return s, fmt.Errorf("state=%s: want %s", s.state, strings.Join(states, ", "))
	}
	if s.after != "" && !history.IsID(s.after) {
		return s, fmt.Errorf("after=%s: want the id of a job", s.after)
	}
	return s, nil
}

// matches reports whether a job has the state, and each of the words in one of its texts.
func (s search) matches(j *history.Summary) bool {
	state := j.State
	if !state.Terminal() {
		state = model.JobRunning
	}
	if s.state != "" && s.state != string(state) {
		return false
	}
	if len(s.words) == 0 {
		return true
	}
	all := strings.ToLower(strings.Join([]string{string(j.Job), j.Name, j.Out, j.User, j.Host, j.Pool, string(j.Kind),
		string(j.State), j.Error, string(j.RunOf), j.Submitted.UTC().Format(time.DateOnly)}, "\n"))
	if j.FilesWait {
		all += "\n" + filesWait
	}
	return !slices.ContainsFunc(s.words, func(w string) bool { return !strings.Contains(all, w) })
}

func (s search) narrowed() bool { return s.text != "" || s.state != "" }

// link returns the address of the same search, continued after a job.
func (s search) link(after model.JobID) string {
	q := url.Values{}
	for key, value := range map[string]string{"q": s.text, "state": s.state, "after": string(after)} {
		if value != "" {
			q.Set(key, value)
		}
	}
	return (&url.URL{Path: "/", RawQuery: q.Encode()}).String()
}

// jobRow is the line of a job.
type jobRow struct {
	history.Summary
	progress float64
	detail   string // of a job that has not ended
	schedule bool
}

// written returns the size of the job's files. A job that did not succeed has published none.
func (j *jobRow) written() string {
	unsuccessful := j.State.Terminal() && j.State != model.JobSucceeded
	unknown := !j.State.Terminal() && j.BytesOut == 0
	if j.schedule || unsuccessful || unknown {
		return none
	}
	return units.Size(j.BytesOut)
}

// jobList is the content of the list of jobs.
type jobList struct {
	search                   search
	active, schedules, ended []jobRow
	more                     bool // there are older jobs
	notices                  []notice
	incomplete               bool // a source did not answer
	cluster, kept            bool // the page has a cluster, a history
	now                      time.Time
}

func (s *server) jobs(_ http.ResponseWriter, r *http.Request) *screen {
	q, err := parseSearch(r.URL.Query())
	if err != nil {
		return problem(http.StatusBadRequest, "The address has a mistake", err.Error())
	}
	l := s.list(r.Context(), q)
	sc := &screen{title: "Jobs", section: "/", body: jobsScreen(l), refresh: seldom}
	if s.Cluster != nil {
		sc.refresh = often
	}
	return sc
}

// list returns the jobs of the cluster and of the history. If one of them fails, it returns those of the other.
func (s *server) list(ctx context.Context, q search) *jobList {
	l := &jobList{search: q, cluster: s.Cluster != nil, kept: s.History != nil}
	var live []model.JobStatus
	var stored history.List
	var liveErr, storedErr error
	var wg sync.WaitGroup
	if s.Cluster != nil {
		wg.Go(func() { live, liveErr = s.Cluster.Jobs(ctx) })
	}
	if s.History != nil && q.state != string(model.JobRunning) {
		stored, storedErr = s.History.List(ctx, history.Query{Match: q.matches, Limit: pageJobs, After: q.after})
	}
	wg.Wait()
	l.now = s.Now()
	l.incomplete = liveErr != nil || storedErr != nil
	if liveErr != nil {
		l.notices = append(l.notices, notice{"Running jobs cannot be shown", []string{clusterError(liveErr)}})
	}
	if storedErr != nil {
		l.notices = append(l.notices, notice{"The history cannot be read", []string{storedErr.Error()}})
	}
	if len(stored.Damaged) > 0 {
		l.notices = append(l.notices, damagedNotice(stored.Damaged))
	}
	l.merge(live, stored)
	if len(l.active) > maxActive {
		l.notices = append(l.notices, notice{units.Count(len(l.active)) + " jobs are running",
			[]string{fmt.Sprintf("The list has the newest %d of them. The search finds the others.", maxActive)}})
		l.active = l.active[:maxActive]
	}
	return l
}

// merge makes one list of the jobs of both sources, newest first. A job that has ended can be in both.
func (l *jobList) merge(live []model.JobStatus, stored history.List) {
	listed := map[model.JobID]bool{}
	for _, j := range stored.Jobs {
		l.ended = append(l.ended, jobRow{Summary: j})
		listed[j.Job] = true
	}
	for _, st := range live {
		r := history.Of(st)
		row := jobRow{Summary: r.Summary()}
		if st.Schedule != nil {
			row = scheduleRow(&r, &st)
		}
		switch {
		case listed[st.Job] || !l.search.matches(&row.Summary):
		case !st.State.Terminal() && l.search.after == "" && row.schedule:
			l.schedules = append(l.schedules, row)
		case !st.State.Terminal() && l.search.after == "":
			row.progress = r.Progress.Fraction
			row.detail = progressText(&r) + ": " + activity(&r, l.now)
			l.active = append(l.active, row)
		case st.State.Terminal() && (l.search.after == "" || st.Job < l.search.after):
			l.ended = append(l.ended, row)
		}
	}
	newestFirst := func(a, b jobRow) int { return cmp.Compare(b.Job, a.Job) }
	slices.SortFunc(l.active, newestFirst)
	slices.SortFunc(l.ended, newestFirst)
	l.more = stored.More || len(l.ended) > pageJobs
	l.ended = l.ended[:min(len(l.ended), pageJobs)]
}

func damagedNotice(files []history.Damaged) notice {
	n := notice{title: "The history has " + units.Counted(len(files), "damaged file") + "; all other jobs are shown"}
	for _, d := range files[:min(len(files), maxDamaged)] {
		n.lines = append(n.lines, d.File+": "+d.Error)
	}
	if rest := len(files) - maxDamaged; rest > 0 {
		n.lines = append(n.lines, "and "+units.Count(rest)+" more")
	}
	return n
}

// clusterError describes why the cluster does not answer.
func clusterError(err error) string {
	var other *transport.NotLeader
	switch {
	case errors.As(err, &other) && other.Leader != "":
		return "The leading coordinator, " + other.Leader + ", does not answer. The others elect a new one in some seconds."
	case errors.As(err, &other):
		return "No coordinator leads the cluster: more than half of the coordinators must run and reach each other."
	case errors.Is(err, context.DeadlineExceeded):
		return "The leading coordinator did not answer within " + units.Seconds(sourceTimeout) + "."
	}
	return sentence(err.Error())
}

// took returns the time of a job from its submission, so far or until its end.
func took(j *history.Summary, now time.Time) string {
	if j.State.Terminal() {
		return units.Duration(j.Ended.Sub(j.Submitted))
	}
	return units.Seconds(max(now.Sub(j.Submitted), 0))
}
