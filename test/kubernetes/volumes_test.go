//sluice:part deployment

package kubernetes

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

const withLake = `extraVolumes: [{name: lake, persistentVolumeClaim: {claimName: lake}}]
extraVolumeMounts: [{name: lake, mountPath: /lake}]
`

// plainWithLake changes a plain manifest as the command in its first comment does.
func plainWithLake(manifest string) string {
	return regexp.MustCompile(`(?m)^ *fsGroup:.*\n|^#lake|^#init`).ReplaceAllString(manifest, "")
}

func TestAPodWithALakeHasNoFSGroup(t *testing.T) {
	const (
		group   = "podSecurityContext: {fsGroup: 2000, fsGroupChangePolicy: Always, supplementalGroups: [7]}\n"
		secrets = "extraVolumes: [{name: s, secret: {secretName: s}}, {name: e, emptyDir: {}}]\n"
	)
	for pod, mode := range map[string]string{coordinatorPod: "", executorPod: "", jobPod: asJob} {
		context := text(render(t, mode+group+withLake), pod+".spec.securityContext")
		if strings.Contains(context, "fsGroup") || !strings.Contains(context, `"supplementalGroups":[7,2000]`) {
			t.Errorf("%s with a lake: %s; want 2000 as a further group only", pod, context)
		}
		spec := at(render(t, mode+group+secrets), pod+".spec")
		if text(spec, "securityContext.fsGroup") != "2000" || at(spec, "initContainers") != nil {
			t.Errorf("%s without a lake: %v; want fsGroup, and no init container", pod, spec)
		}
	}
}

func TestOnlyOwnClaimsArePrepared(t *testing.T) {
	const history = "history: {existingClaim: h}\n"
	for _, c := range []struct{ values, pod, want string }{
		{"", coordinatorPod, "/data"},
		{history, coordinatorPod, "/data /history"},
		{history, executorPod, ""},
		{onClaims, executorPod, "/scratch"},
		{asJob, jobPod, ""},
		{history + "mode: job\njob: {args: [gc], scratch: {volumeClaim: true}}\n", jobPod, "/scratch /history"},
	} {
		var paths []string
		for _, mount := range list(render(t, c.values+withLake), c.pod+".spec.initContainers.0.volumeMounts") {
			paths = append(paths, text(mount, "mountPath"))
		}
		if got := strings.Join(paths, " "); got != c.want {
			t.Errorf("%q: the init container of %s mounts %q, want %q", c.values, c.pod, got, c.want)
		}
	}
}

func TestPlainManifestsMountALakeAsTheChartDoes(t *testing.T) {
	plain := objects(t, plainWithLake(withoutTLS(read(t, root+"/deploy/kubernetes/sluice.yaml"))))
	rendered := render(t, withLake)
	for _, pod := range []string{coordinatorPod, executorPod} {
		for _, d := range differences(pod, at(rendered, pod), at(plain, pod)) {
			t.Error(d)
		}
	}
}

// volumesPod is the manifest of testdata/volumes.
const volumesPod = `
apiVersion: v1
kind: Pod
metadata: {name: volumes}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - {name: volumes, image: %s, command: [/volumes, wait], securityContext: {runAsUser: 0},
       volumeMounts: [{name: host, mountPath: /host}]}
  volumes: [{name: host, hostPath: {path: /var/tmp/%s, type: DirectoryOrCreate}}]
`

// localVolume is reserved for one claim. The kubelet applies fsGroup to local volumes, but not to hostPath.
const localVolume = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: %[1]s-%[2]s}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: %[1]s
  claimRef: {namespace: %[1]s, name: %[2]s}
  local: {path: /var/tmp/%[1]s/%[2]s}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%[3]s]}]}]}
`

// presetClaim is a claim that exists before the pods. A StatefulSet uses it if it has the name of its own.
const presetClaim = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: %[2]s}
spec: {accessModes: [ReadWriteOnce], storageClassName: %[1]s, resources: {requests: {storage: 1Gi}}}
`

// untouched are the modes and the groups of the lake and of its file.
const untouched = "750:4242 600:4242 "

// newVolumes creates volumes to which only root may write: for the journals of some coordinators, for the scratch of
// one executor, and the claim lake with a private file. The namespace then enforces a security standard.
func (n *namespace) newVolumes(coordinators int, standard string) {
	n.t.Helper()
	n.enforce("privileged")
	n.kubectl(fmt.Sprintf(volumesPod, n.images.receiver, n.name), "apply", "-f", "-")
	n.kubectl("", "wait", "--for=condition=Ready", "pod/volumes", "--timeout", deadline.String())
	n.enforce(standard)
	node := n.kubectl("", "get", "node", text(n.get("pod", "volumes"), "spec.nodeName"), "-o",
		`jsonpath={.metadata.labels.kubernetes\.io/hostname}`)
	claims := []string{"sluice-executor-0-scratch", "lake"}
	for i := range coordinators {
		claims = append(claims, fmt.Sprint("data-sluice-coordinator-", i))
	}
	for i, claim := range claims {
		n.volumes("create", claim)
		n.kubectl(fmt.Sprintf(localVolume, n.name, claim, node), "apply", "-f", "-")
		if i > 0 { // the pod must own its claim for scratch
			n.kubectl(fmt.Sprintf(presetClaim, n.name, claim), "apply", "-f", "-")
		}
		n.t.Cleanup(func() {
			n.kubectl("", "delete", "pv", n.name+"-"+claim, "--wait=false")
			_, _ = n.try("", "exec", "volumes", "--", "/volumes", "remove", claim) // pods may still write there
		})
	}
	n.volumes("fill")
}

func (n *namespace) enforce(standard string) {
	n.t.Helper()
	n.kubectl("", "label", "--overwrite", "namespace", n.name, "pod-security.kubernetes.io/enforce="+standard)
}

func (n *namespace) volumes(args ...string) string {
	n.t.Helper()
	return n.kubectl("", append([]string{"exec", "volumes", "--", "/volumes"}, args...)...)
}

// useLake runs a job on the lake, which the journal must record, and requires that its permissions are as before.
func (n *namespace) useLake(out string) {
	n.t.Helper()
	receipt, err := n.ask("{input: [/lake/private.csv], out: /lake/"+out+", partition_by: [shop]}",
		"submit", "-f", "-", "--wait", "-o=json")
	if err != nil || !regexp.MustCompile(`"rows_out": ?2\b`).MatchString(receipt) {
		n.t.Fatalf("want two rows, got %s%v", receipt, err)
	}
	if got := n.volumes("show"); got != untouched {
		n.t.Errorf("the lake and its file have the modes and groups %s, want %s", got, untouched)
	}
	if log := n.kubectl("", "logs", "-l", "app.kubernetes.io/name=sluice", "--tail=-1"); strings.Contains(log, "every user") {
		n.t.Errorf("a pod warns of its Secrets:\n%s", log)
	}
	n.checkNoRestarts()
}

func TestALakeAndAFreshInstall(t *testing.T) {
	n := newNamespace(t, 1000)
	n.newVolumes(1, "baseline")
	values := oneOfEach + withLake + certificates
	scratch := "--set=executor.scratch.volumeClaim=true,executor.scratch.size=1Gi,executor.scratch.storageClass=" + n.name
	n.mustHelm("install", "sluice", values, scratch)
	n.tls = withCA
	n.awaitCluster(n.images.current)
	n.useLake("mart")

	n.enforce("restricted")
	if _, err := n.helm("upgrade", "sluice", values, scratch); !strings.Contains(fmt.Sprint(err), "volumeClaim to false") {
		t.Errorf("scratch on claims that nothing can prepare: %v, want a refusal", err)
	}
}

func TestALakeAndThePlainManifests(t *testing.T) {
	n := newNamespace(t, 1000)
	n.newVolumes(3, "baseline")
	n.apply(plainWithLake(withoutTLS(read(t, root+"/deploy/kubernetes/sluice.yaml"))), n.images.current)
	n.awaitCluster(n.images.current)
	n.useLake("mart")
}

// The upgrade needs no container that runs as root, and keeps the journal.
func TestALakeAndAnUpgrade(t *testing.T) {
	const values = oneOfEach + withLake
	n := newNamespace(t, 1000)
	n.newVolumes(1, "restricted")
	_, err := n.helmWith(releasedChart(t), "install", "sluice", values, "--set=insecure=true",
		"--set-string=image.tag="+n.images.last)
	if err != nil {
		t.Fatal(err)
	}
	n.awaitCluster(n.images.last)
	if n.volumes("show") == untouched {
		t.Fatal("fsGroup has not changed the lake, so this cluster cannot show that its absence helps")
	}
	n.replaceClient(n.images.last)
	before := n.submit()
	before.finish()
	n.volumes("fill")

	n.mustHelm("upgrade", "sluice", values, "--reuse-values")
	n.replaceClient(n.images.current)
	n.awaitCluster(n.images.current)
	n.deletePods() // the kubelet changes a local volume only when no other pod has mounted it
	n.awaitCluster(n.images.current)
	n.useLake("mart")
	if state := text(before.status(), "state"); state != "succeeded" {
		t.Errorf("the job from before the upgrade has the state %s", state)
	}
}
