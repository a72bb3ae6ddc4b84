//sluice:part deployment

package kubernetes

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/programs"
	"github.com/sluice-engine/sluice/test/released"
)

// releasedChart returns a directory with the chart of the newest release.
func releasedChart(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	archive, err := run("", "git", "-C", root, "archive", released.Last, "deploy/helm/sluice")
	if err != nil {
		t.Skipf("the history of this repository does not contain commit %s, a released version (git fetch --unshallow adds it): %v",
			released.Last, err)
	}
	mustRun(t, archive, "tar", "-xf", "-", "-C", dir)
	return filepath.Join(dir, "deploy/helm/sluice")
}

// `helm upgrade --reuse-values` renders the new templates with the defaults of the installed chart, which lack the new
// keys. The objects must be those of the new defaults.
func TestReleasedDefaultsRenderTheSameObjects(t *testing.T) {
	mixed := filepath.Join(t.TempDir(), "sluice")
	mustRun(t, "", "cp", "-R", chart, mixed)
	mustRun(t, "", "cp", filepath.Join(releasedChart(t), "values.yaml"), mixed)
	for _, values := range []string{"", onClaims, "executor: {disruptionBudget: {maxUnavailable: 2}}", asJob, exposed,
		withLake} {
		manifest := mustRun(t, values, programs.Find(t, "helm"), append([]string{"template", "sluice", mixed, "-n", "data",
			"--kube-version", "1.34.0", "-f", "-"}, orInsecure(values)...)...)
		for _, d := range differences("", objects(t, manifest), render(t, values)) {
			t.Errorf("%q: %s", values, d)
		}
	}
}

// An upgrade fails if it changes a field that Kubernetes keeps constant.
func TestAnUpgradeChangesNoImmutableField(t *testing.T) {
	before := objects(t, mustRun(t, "", programs.Find(t, "helm"), "template", "sluice", releasedChart(t), "-n", "data",
		"--kube-version", "1.34.0", "--set", "insecure=true"))
	after := render(t, onClaims)
	immutable := []string{"selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates", "clusterIP"}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if after[name] == nil {
			t.Errorf("the chart has lost %s", name)
		}
		for _, field := range immutable {
			if path := name + ".spec." + field; text(before, path) != text(after, path) {
				t.Errorf("%s was %s, and is %s", path, text(before, path), text(after, path))
			}
		}
	}
}

// The chart and the image of the newest release are upgraded during a job, as docs/operate/upgrades.md describes it.
func TestUpgradeFromTheLastRelease(t *testing.T) {
	const values = small + "  replicas: 2\nallow: [s3://lake]\nhistory: {url: s3://lake/history}\n"
	n := newNamespace(t, 600_000)
	_, err := n.helmWith(releasedChart(t), "install", "sluice", values,
		append(orInsecure(values), "--set-string=image.tag="+n.images.last)...)
	if err != nil {
		t.Fatal(err)
	}
	n.awaitPods(n.images.last, 2)
	n.replaceClient(n.images.last)
	n.duringJobs(n.images.current, 2, func() { n.mustHelm("upgrade", "sluice", values) })
	for _, set := range []string{"executor", "coordinator"} {
		n.kubectl("", "rollout", "status", "statefulset/sluice-"+set, "--timeout", deadline.String())
	}
	n.awaitBudget("executor", 1)
	n.replaceClient(n.images.current)
	n.submit().finish()
	version := strings.Fields(n.sluice("version"))[1]
	if out, err := n.ask("", "get", "coordinators"); strings.Count(out, version) != 3 {
		t.Errorf("want three coordinators of the version %s, got %s%v", version, out, err)
	}
}
