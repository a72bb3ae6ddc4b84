//sluice:part deployment

package kubernetes

import (
	"fmt"
	"strings"
	"testing"
)

// evict asks Kubernetes to evict a pod, as `kubectl drain` does.
func (n *namespace) evict(pod string) error {
	_, err := n.try(fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod),
		"create", "--raw", "/api/v1/namespaces/"+n.name+"/pods/"+pod+"/eviction", "-f", "-")
	return err
}

func (n *namespace) mustEvict(pod string) {
	n.t.Helper()
	if err := n.evict(pod); err != nil {
		n.t.Fatal(err)
	}
}

// awaitBudget waits until the disruption budget of a component permits a number of evictions.
func (n *namespace) awaitBudget(component string, evictions int) {
	n.t.Helper()
	n.await("the budget", func() (bool, string) {
		budget := n.get("poddisruptionbudget", "sluice-"+component)
		return text(budget, "status.disruptionsAllowed") == fmt.Sprint(evictions), text(budget, "status")
	})
}

// awaitReplacement waits until a pod with the name of an old one is ready.
func (n *namespace) awaitReplacement(old map[string]any) {
	n.t.Helper()
	n.await("a new pod", func() (bool, string) {
		pod := n.get("pod", text(old, "metadata.name"), "--ignore-not-found")
		isNew := text(pod, "metadata.uid") != text(old, "metadata.uid")
		return isNew && text(pod, "status.containerStatuses.0.ready") == "true", text(pod, "status")
	})
}

// awaitProcess returns the pod of the first executor or coordinator in the list of `sluice get` that meets a condition.
func (n *namespace) awaitProcess(component string, condition func(process any) bool) (pod string) {
	n.t.Helper()
	n.await("a suitable "+component, func() (bool, string) {
		out, err := n.ask("", "get", component+"s", "-o", "json")
		if err != nil {
			return false, err.Error()
		}
		for _, process := range list(decode(n.t, `{"all": `+out+"}"), "all") {
			if condition(process) {
				pod, _, _ = strings.Cut(text(process, "addr"), ".")
				return true, ""
			}
		}
		return false, out
	})
	return pod
}

func (j job) requireUnfinished() {
	j.n.t.Helper()
	if text(j.status(), "state") == "succeeded" {
		j.n.t.Fatal("the job has ended before the eviction: give it more rows")
	}
}

// An executor with map outputs and the leader are evicted during a job. The budget refuses a second executor meanwhile.
func TestEvictionsDuringAJob(t *testing.T) {
	n := newNamespace(t, 600_000)
	n.mustHelm("install", "sluice", small+"  replicas: 2\n")
	n.awaitPods(n.images.current, 2)
	n.awaitBudget("executor", 1)
	j := n.submit()
	holder := n.awaitProcess("executor", func(e any) bool { return text(e, "map_outputs") != "0" })
	other := map[string]string{"sluice-executor-0": "sluice-executor-1", "sluice-executor-1": "sluice-executor-0"}[holder]
	old := n.get("pod", holder)

	// The finalizer delays the new pod, so the refusal does not depend on the speed of the test.
	n.kubectl("", "patch", "pod", holder, "-p", `{"metadata": {"finalizers": ["sluice.example/test"]}}`)
	first, second := n.evict(holder), n.evict(other)
	n.kubectl("", "patch", "pod", holder, "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
	if first != nil || !strings.Contains(fmt.Sprint(second), "disruption budget") {
		t.Fatalf("want one eviction and one refusal, got %v and %v", first, second)
	}
	j.requireUnfinished()
	n.awaitReplacement(old)

	leader := n.awaitProcess("coordinator", func(c any) bool { return text(c, "state") == "leader" })
	old = n.get("pod", leader)
	if lost := text(j.status(), "stages.0.lost_outputs"); lost != "0" {
		t.Errorf("%s map outputs were lost, want copies of all", lost)
	}
	jobs := []job{j}
	if text(j.status(), "state") == "succeeded" {
		jobs = append(jobs, n.submit())
		jobs[1].awaitMapOutputs()
	}
	n.mustEvict(leader)
	n.awaitReplacement(old)
	for _, j := range jobs {
		j.finish()
	}
	n.awaitBudget("executor", 1)
	n.awaitPods(n.images.current, 2)
}

// An upgrade moves the scratch to claims. Each pod gets a new claim, which is deleted with the pod.
func TestScratchOnClaims(t *testing.T) {
	const scratch = "scratch: {size: 2Gi, volumeClaim: true}"
	n := newNamespace(t, 100_000)
	n.mustHelm("install", "sluice", oneOfEach)
	n.awaitCluster(n.images.current)
	n.mustHelm("upgrade", "sluice", "executor: {"+scratch+"}", "--reuse-values")
	n.awaitCluster(n.images.current)
	claims := func() []any { return list(n.get("pvc", "-l", "app.kubernetes.io/component=executor"), "items") }
	runOnClaim := func() (pod map[string]any) {
		t.Helper()
		pod = n.get("pod", "sluice-executor-0")
		all := claims()
		if len(all) != 1 || text(all, "0.status.phase") != "Bound" ||
			text(all, "0.metadata.ownerReferences.0.uid") != text(pod, "metadata.uid") {
			t.Fatalf("want one bound claim that belongs to the pod, got %v", all)
		}
		j := n.submit()
		j.finish()
		if s := j.status(); text(s, "receipt.shuffle_bytes") == "0" {
			t.Errorf("the job has used no scratch: %v", s)
		}
		return pod
	}
	old := runOnClaim()
	n.awaitBudget("executor", 1)
	n.mustEvict("sluice-executor-0")
	n.awaitReplacement(old)
	runOnClaim()
	n.kubectl("", "scale", "statefulset", "sluice-executor", "--replicas=0")
	n.await("the removal of the claim", func() (bool, string) { return len(claims()) == 0, "it exists" })

	n.mustHelm("install", "nightly", "mode: job\njob:\n  suspend: true\n  resources: {requests: {cpu: 100m, memory: 256Mi}}\n  "+
		scratch+"\n  args: [repartition, "+landing+", --out, s3://lake/mart, --partition-by, type, --execution, staged]")
	n.kubectl("", "create", "job", "now", "--from=cronjob/nightly-sluice")
	n.awaitRun("now")
	n.lake.checkEvents("s3://lake/mart")
	if claim := n.get("pvc", "-l", "app.kubernetes.io/component=job"); text(claim, "items.0.status.phase") != "Bound" {
		t.Errorf("the run has no claim: %v", claim)
	}
	n.kubectl("", "delete", "job", "now")
	n.await("the removal of the run's claim", func() (bool, string) {
		left := list(n.get("pvc", "-l", "app.kubernetes.io/component=job"), "items")
		return len(left) == 0, fmt.Sprint(left)
	})
}
