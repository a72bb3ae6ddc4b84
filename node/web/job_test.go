package web

import (
	"html"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// screenOf returns the screen of a job on a cluster.
func screenOf(t *testing.T, st model.JobStatus) answer {
	return get(t, open(t, "", Config{Cluster: &fakeCluster{jobs: []model.JobStatus{st}}}), "/jobs/"+string(st.Job))
}

func TestLossesAreAtTheTop(t *testing.T) {
	damaged := model.Notes{model.CodePartitionDamaged.Warning("day=1 is not compacted")}
	for want, change := range map[string]func(*model.JobStatus){
		"has left out files a.csv is empty": func(st *model.JobStatus) {
			st.Receipt.BadFiles = []model.BadFile{{Error: "a.csv is empty"}}
		},
		"has left out files b.csv is set aside: it has changed": func(st *model.JobStatus) {
			st.Receipt.Landing = &model.LandingReceipt{SetAside: []model.SetAside{{Path: "b.csv", Why: "it has changed"}}}
		},
		"has left out files day=1 is not compacted": func(st *model.JobStatus) { st.Receipt.SetNotes(damaged) },
		"has lost 1 executor e2":                    func(st *model.JobStatus) { st.LostExecutors = []model.ExecutorID{"e2"} },
		"has lost 3 map outputs":                    func(st *model.JobStatus) { st.Stages[0].Lost = 3 },
	} {
		st := skewed(1, "events")
		change(&st)
		for _, a := range []answer{screenOf(t, st), get(t, open(t, store(t, st), Config{}), "/jobs/"+string(st.Job))} {
			if top, _, _ := strings.Cut(a.text(), "One large partition"); !strings.Contains(top, want) {
				t.Errorf("the top does not show %q: %s", want, top)
			}
		}
	}
	st, _ := running(1, "hourly")
	st.Schedule = &model.ScheduleStatus{Idle: &model.ScheduleRun{Notes: []string{"c.csv is set aside"},
		NoteDetails: model.Notes{model.CodeSetAside.Note("c.csv is set aside")}}}
	screenOf(t, st).shows(http.StatusOK, "The schedule leaves out files c.csv is set aside")
}

func TestARunLinksToItsScheduleOrToTheOtherRuns(t *testing.T) {
	schedule, _ := running(1, "hourly")
	schedule.Schedule = &model.ScheduleStatus{}
	first, second := skewed(2, "hourly"), skewed(3, "hourly")
	first.RunOf, second.RunOf = schedule.Job, schedule.Job
	dir := store(t, first, second, skewed(4, "other"))
	follow := func(c Config) answer {
		h := open(t, dir, c)
		link := regexp.MustCompile(`href="([^"]*)">run of a schedule`).FindStringSubmatch(
			get(t, h, "/jobs/"+string(first.Job)).Body.String())
		return get(t, h, html.UnescapeString(link[1])).shows(http.StatusOK)
	}
	follow(Config{Cluster: &fakeCluster{jobs: []model.JobStatus{schedule}}}).shows(http.StatusOK, "The schedule is active")
	for _, c := range []Config{{}, {Cluster: &fakeCluster{}}} {
		if got := follow(c).jobs(); !slices.Equal(got, []model.JobID{second.Job, first.Job}) {
			t.Errorf("the link leads to %v, want the two runs", got)
		}
	}
}

func TestAJobWithoutAShuffleShowsTheRowsThatItHasWritten(t *testing.T) {
	st, _ := running(1, "events")
	st.Stages[0].Kind = model.TaskDirect
	screenOf(t, st).shows(http.StatusOK, "Rows written 250 so far")
}

func TestACommandHasWhatTheSubmitterHasStated(t *testing.T) {
	st := skewed(1, "events")
	st.Request = st.Spec.Key
	st.Spec.Encryption = []model.Encryption{{Method: model.ByKMS, Key: "alias/pay"}}
	st.Spec.Replans = 1
	screenOf(t, st).shows(http.StatusOK,
		"Run it again AWS_SERVER_SIDE_ENCRYPTION=aws:kms AWS_SSE_KMS_KEY_ID=alias/pay sluice repartition").
		lacks("the-key", "replans", "encryption:")
}

func TestAJobWithACommandCannotBeCopied(t *testing.T) {
	st := skewed(1, "events")
	st.Spec.Stages = []model.StageSpec{{Name: "result", Exec: "score"}}
	dir := store(t, st)
	// Earlier releases have recorded the arguments.
	file := filepath.Join(dir, begin.Format(time.DateOnly), string(st.Job)+".json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(text), `"score"`, `"score -phush"`, 1)), 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	get(t, open(t, dir, Config{}), "/jobs/"+string(st.Job)).shows(http.StatusOK, "exec: score …").lacks("hush", "Copy")
}

func TestARunningJobShowsOnlyItsCurrentPass(t *testing.T) {
	st, _ := running(1, "events")
	st.Progress = model.JobProgress{Fraction: 0.11, Pass: 2, Passes: 10}
	st.Stages = []model.StageStatus{
		{Name: "map, pass 1", Kind: model.TaskMap, Tasks: 8, Done: 8, Rows: 1000},
		{Stage: 1, Name: "reduce, pass 1", Kind: model.TaskReduce, Tasks: 1, Done: 1, Rows: 100},
		{Stage: 2, Name: "map, pass 2", Kind: model.TaskMap, Tasks: 8, Done: 2, Rows: 250, RowsGoal: 1000},
	}
	screenOf(t, st).shows(http.StatusOK, "11 % done, pass 2 of about 10 Read and partition", "Rows read 1,000",
		"Rows written 100", "Map, pass 2").lacks("pass 1")
	st.Progress = model.JobProgress{Fraction: 0.99, Syncing: true}
	screenOf(t, st).shows(http.StatusOK, "99 % done Writing and syncing files")
}

// Release 0.10.0 wrote the history; its paths, user and host were replaced.
func TestAStoredJobInPassesOpens(t *testing.T) {
	h := open(t, "testdata/passes", Config{})
	get(t, h, "/").shows(http.StatusOK, "300,000").lacks(filesWait)
	get(t, h, "/jobs/20270108-220505-dd826b61").shows(http.StatusOK, "The job needed 9 passes",
		"it read 523 MiB for an input of 58 MiB", "with --max-scratch 80MiB the job needs one pass",
		"Pass 9 8 map tasks, 1 reduce task").lacks("No single cause", "stored files")
}

func TestTheListShowsThatFilesWait(t *testing.T) {
	waits, accepted := skewed(1, "waits"), skewed(2, "accepted")
	waits.Receipt.Landing = &model.LandingReceipt{SetAside: []model.SetAside{{Path: "b.csv", Why: "it has changed"}}}
	accepted.Receipt, accepted.Spec.OnBadFile = waits.Receipt, model.BadFileSkip
	schedule, _ := running(3, "hourly")
	schedule.Schedule = &model.ScheduleStatus{Idle: new(waits.Receipt.Run())}
	cluster := &fakeCluster{jobs: []model.JobStatus{schedule}}
	h := open(t, store(t, waits, accepted, skewed(4, "other")), Config{Cluster: cluster})
	get(t, h, "/").shows(http.StatusOK, "running files wait", "succeeded files wait")
	if got := get(t, h, "/?q=files+wait").jobs(); !slices.Equal(got, []model.JobID{schedule.Job, waits.Job}) {
		t.Errorf("files wait for %v", got)
	}
}
