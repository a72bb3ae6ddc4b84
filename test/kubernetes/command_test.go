//sluice:part deployment

package kubernetes

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func theProgram(t *testing.T) string {
	t.Helper()
	program := cmp.Or(os.Getenv("SLUICE_BIN"), root+"/bin/sluice")
	if _, err := os.Stat(program); err != nil {
		t.Skipf("make build builds the program: %v", err)
	}
	return program
}

func argsOf(pod any) (args []string) {
	for _, a := range list(pod, container[1:]+".args") {
		args = append(args, a.(string))
	}
	return args
}

// jobWith returns the pod of mode job with a history, for the content of the value job.
func jobWith(t *testing.T, job string) any {
	t.Helper()
	return at(render(t, "mode: job\nhistory: {url: s3://b/h}\njob: {"+job+"}"), jobPod)
}

const (
	keyFlag      = "--key=$(SLUICE_JOB_UID)"
	historyFlags = "--history=s3://b/h --history-keep=90d"
)

// The chart's lists of verbs agree with the flags of the program.
func TestCommandsGetTheFlagsThatTheyHave(t *testing.T) {
	t.Parallel()
	program := theProgram(t)
	jobs, _, _ := strings.Cut(mustRun(t, "", program, "--help"), "Run a cluster:")
	verbs := regexp.MustCompile(`(?m)^  ([a-z]+)  `).FindAllStringSubmatch(jobs, -1)
	if len(verbs) < 15 {
		t.Fatalf("found the verbs %q, want all those for datasets and clusters", verbs)
	}
	for _, verb := range verbs {
		help := mustRun(t, "", program, verb[1], "--help")
		args := argsOf(jobWith(t, "args: ["+verb[1]+", --wait]"))
		for flag, arg := range map[string]string{"--key": keyFlag, "--history": "--history=s3://b/h"} {
			want := regexp.MustCompile(`(?m)^ +` + flag + ` [A-Z]`).MatchString(help)
			if slices.Contains(args, arg) != want {
				t.Errorf("the arguments are %q; want %s among them: %v", args, flag, want)
			}
		}
	}
}

func TestTheKeyOfARunIsTheUIDOfItsJob(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ job, args, variable string }{
		{"args: [repartition, a]", "repartition a " + keyFlag + " " + historyFlags, "SLUICE_JOB_UID"},
		{"spec: {out: o}", "run -f=/jobs/job.yaml " + keyFlag + " " + historyFlags, "SLUICE_JOB_UID"},
		{"args: [--log-level, info, query, --, -a]", "--log-level info query " + keyFlag + " " + historyFlags + " -- -a",
			"SLUICE_JOB_UID"},
		{"args: [submit, --input=a]", "submit --input=a " + keyFlag, "SLUICE_JOB_UID"},
		{"args: [run, -f, /l/job.yaml]", "run -f /l/job.yaml " + historyFlags, "SLUICE_DEFAULT_KEY"},
		{"args: [repartition, --key, k]", "repartition --key k " + historyFlags, ""},
		{"args: [repartition, --key=k]", "repartition --key=k " + historyFlags, ""},
		{"spec: {key: k}", "run -f=/jobs/job.yaml " + historyFlags, ""},
		{"args: [gc, run]", "gc run", ""},
	} {
		pod := jobWith(t, c.job)
		variable := ""
		for _, v := range list(pod, container[1:]+".env") {
			if text(v, "valueFrom.fieldRef.fieldPath") == "metadata.labels['batch.kubernetes.io/controller-uid']" {
				variable = text(v, "name")
			}
		}
		if args := strings.Join(argsOf(pod), " "); args != c.args || variable != c.variable {
			t.Errorf("%s: got %q with the uid in %q, want %q with it in %q", c.job, args, variable, c.args, c.variable)
		}
	}
}
