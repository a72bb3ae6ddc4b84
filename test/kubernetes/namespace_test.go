package kubernetes

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/test/programs"
	"github.com/sluice-engine/sluice/test/released"
)

const (
	// deadline limits each wait. A rolling upgrade on a busy machine takes some minutes.
	deadline = 10 * time.Minute
)

// images are the names under which the cluster finds the images of this run.
type images struct{ repository, last, current, next, s3, receiver string }

var (
	loadImages sync.Once
	loaded     *images
)

// theImages gives the images of `make image image-s3` and of the last release new tags, and loads them into the cluster.
// next has the same program as current.
func theImages(t *testing.T) images {
	t.Helper()
	loadImages.Do(func() {
		prefix, run := os.Getenv("SLUICE_TEST_REGISTRY"), strings.ToLower(rand.Text()[:8])
		if prefix != "" {
			prefix = strings.TrimSuffix(prefix, "/") + "/"
		}
		i := images{repository: prefix + "sluice", last: run + "-last",
			current: run + "-current", next: run + "-next", s3: prefix + "sluice-s3:" + run,
			receiver: prefix + "sluice-receiver:" + run}
		last := t.TempDir()
		mustRun(t, "", "cp", released.Program(t, root), filepath.Join(last, "sluice"))
		mustRun(t, "FROM sluice:latest\nCOPY sluice /sluice\n", "docker", "build", "-t", i.sluice(i.last), "-f", "-", last)
		mustRun(t, "", "docker", "tag", "sluice:latest", i.sluice(i.current))
		mustRun(t, "FROM sluice:latest\nLABEL test=next\n", "docker", "build", "-t", i.sluice(i.next), "-")
		mustRun(t, "", "docker", "tag", "sluice-s3:latest", i.s3)
		context := t.TempDir()
		mustRun(t, "", "env", "CGO_ENABLED=0", "go", "build", "-o", context, "./testdata/receiver", "./testdata/volumes")
		mustRun(t, "FROM scratch\nCOPY receiver volumes /\nUSER 65532\nENTRYPOINT [\"/receiver\"]\n", "docker", "build", "-t",
			i.receiver, "-f", "-", context)
		for _, image := range []string{i.sluice(i.last), i.sluice(i.current), i.sluice(i.next),
			i.s3, i.receiver} {
			mustRun(t, "", "sh", "-c", cmp.Or(os.Getenv("SLUICE_TEST_LOAD"), "docker push")+` "$0"`, image)
			mustRun(t, "", "docker", "rmi", image)
		}
		loaded = &i
	})
	if loaded == nil {
		t.Fatal("the images were not loaded")
	}
	return *loaded
}

func (i images) sluice(tag string) string { return i.repository + ":" + tag }

// namespace is a new namespace with an S3 server, a pod for commands, and the Secrets of the token and the store.
type namespace struct {
	t      *testing.T
	name   string
	images images
	token  string
	// tls has the flags for TLS that clients need.
	tls []string
	// lake is the bucket of the S3 server.
	lake *lake
}

// fixtures is the manifest of a namespace. The image has no shell: a coordinator on loopback keeps the client's pod
// alive.
const fixtures = `
apiVersion: v1
kind: Secret
metadata: {name: sluice-token}
stringData: {token: "%[3]s\n%[4]s read prometheus\n"}
---
apiVersion: v1
kind: Secret
metadata: {name: sluice-metrics}
stringData: {token: %[4]s}
---
apiVersion: v1
kind: Secret
metadata: {name: sluice-store}
stringData:
  AWS_ENDPOINT_URL: http://s3:7070
  AWS_REGION: us-east-1
  AWS_ACCESS_KEY_ID: sluice
  AWS_SECRET_ACCESS_KEY: sluice-secret
  AWS_EC2_METADATA_DISABLED: "true"
---
apiVersion: v1
kind: Service
metadata: {name: s3}
spec: {selector: {app: s3}, ports: [{port: 7070}]}
---
apiVersion: v1
kind: Pod
metadata: {name: s3, labels: {app: s3}}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: s3
      image: %[1]s
      args: ["--port=:7070", --access=sluice, --secret=sluice-secret, --quiet, posix, /data]
      readinessProbe: {tcpSocket: {port: 7070}, periodSeconds: 2}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: lake, mountPath: /data/lake}]
  volumes: [{name: lake, emptyDir: {}}]
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: client
      image: %[2]s
      args: [coordinator, "--listen=127.0.0.1:0"]
      envFrom: [{secretRef: {name: sluice-store}}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: token, mountPath: /token}, {name: ca, mountPath: /ca}]
  volumes:
    - {name: token, secret: {secretName: sluice-token, defaultMode: 288}}
    - {name: ca, secret: {secretName: certs-coordinator, items: [{key: ca.crt, path: ca.crt}]}}
`

// landing is the input of all jobs.
const landing = "s3://lake/landing"

// newNamespace creates a namespace that admits only pods of the security standard "restricted", with the Secrets
// certs-coordinator and certs-executor, and with an input of some rows.
func newNamespace(t *testing.T, rows int) *namespace {
	t.Helper()
	if os.Getenv("SLUICE_TEST_REGISTRY")+os.Getenv("SLUICE_TEST_LOAD") == "" {
		t.Skip("make test-kubernetes runs this test on the cluster that kubectl uses")
	}
	programs.Find(t, "helm")
	n := &namespace{t: t, name: "sluice-test-" + strings.ToLower(rand.Text()[:8]), images: theImages(t),
		token: rand.Text()}
	n.kubectl("", "create", "namespace", n.name)
	t.Cleanup(func() {
		if t.Failed() {
			for _, command := range []string{"get pods -o wide", "get events --field-selector type=Warning",
				"logs -l app.kubernetes.io/component --tail 20 --prefix"} {
				t.Log(n.try("", strings.Fields(command)...))
			}
		}
		n.kubectl("", "delete", "namespace", n.name)
	})
	n.kubectl("", "label", "namespace", n.name, "pod-security.kubernetes.io/enforce=restricted")
	n.await("the default service account", func() (bool, string) {
		_, err := n.try("", "get", "serviceaccount", "default")
		return err == nil, fmt.Sprint(err)
	})
	certs := filepath.Join(t.TempDir(), "tls")
	mustRun(t, "", root+"/bin/sluice", "tls", "create", certs)
	for _, p := range []string{"coordinator", "executor"} {
		n.kubectl("", "create", "secret", "generic", "certs-"+p, "--from-file=ca.crt="+certs+"/ca.pem",
			"--from-file=tls.crt="+certs+"/"+p+".pem", "--from-file=tls.key="+certs+"/"+p+"-key.pem")
	}
	n.kubectl(fmt.Sprintf(fixtures, n.images.s3, n.images.sluice(n.images.current), n.token, rand.Text()),
		"apply", "-f", "-")
	n.kubectl("", "wait", "--for=condition=Ready", "pod/s3", "pod/client", "--timeout", deadline.String())
	n.lake = newLake(n)
	n.sluice("gen", "events", "--out", landing, "--rows", fmt.Sprint(rows), "--files", "40", "--types", "20")
	return n
}

func (n *namespace) try(stdin string, args ...string) (string, error) {
	return run(stdin, "kubectl", append([]string{"-n", n.name}, args...)...)
}

func (n *namespace) kubectl(stdin string, args ...string) string {
	n.t.Helper()
	return mustRun(n.t, stdin, "kubectl", append([]string{"-n", n.name}, args...)...)
}

// get returns an object, or a list with the key items.
func (n *namespace) get(args ...string) map[string]any {
	n.t.Helper()
	return decode(n.t, n.kubectl("", append([]string{"get", "-o", "json"}, args...)...))
}

// pods returns the pods of a component.
func (n *namespace) pods(component string) []any {
	n.t.Helper()
	return list(n.get("pods", "-l", "app.kubernetes.io/component="+component), "items")
}

// helm returns the output of a command of Helm for the chart with some values.
func (n *namespace) helm(verb, release, values string, flags ...string) (string, error) {
	return n.helmWith(chart, verb, release, values, append(orInsecure(values), flags...)...)
}

// helmWith is helm for the chart in another directory.
func (n *namespace) helmWith(chart, verb, release, values string, flags ...string) (string, error) {
	return run(values, "helm", append([]string{verb, release, chart, "-n", n.name, "-f", "-", "--set-string",
		"image.repository=" + n.images.repository + ",image.tag=" + n.images.current}, flags...)...)
}

func (n *namespace) mustHelm(verb, release, values string, flags ...string) string {
	n.t.Helper()
	out, err := n.helm(verb, release, values, flags...)
	if err != nil {
		n.t.Fatal(err)
	}
	return out
}

// replaceClient gives the client's pod the image of another release.
func (n *namespace) replaceClient(tag string) {
	n.t.Helper()
	before := n.sluice("version")
	n.kubectl("", "set", "image", "pod/client", "client="+n.images.sluice(tag))
	n.await("another client", func() (bool, string) {
		now, err := n.try("", "exec", "client", "--", "/sluice", "version")
		return err == nil && now != before, fmt.Sprint(now, err)
	})
}

// sluice runs a command in the client's pod.
func (n *namespace) sluice(args ...string) string {
	n.t.Helper()
	return n.kubectl("", append([]string{"exec", "client", "--", "/sluice"}, args...)...)
}

// ask runs a command for the cluster in the client's pod.
func (n *namespace) ask(stdin string, args ...string) (string, error) {
	args = append([]string{"exec", "-i", "client", "--", "/sluice"}, args...)
	return n.try(stdin, append(append(args, "--coordinator=sluice:7400", "--token-file=/token/token"), n.tls...)...)
}

func (n *namespace) await(what string, condition func() (holds bool, state string)) {
	n.t.Helper()
	end := time.After(deadline)
	again := time.NewTicker(time.Second)
	defer again.Stop()
	for {
		holds, state := condition()
		if holds {
			return
		}
		select {
		case <-end:
			n.t.Fatalf("waited %s for %s; at last: %s", deadline, what, state)
		case <-again.C:
		}
	}
}

// forward returns an address of this machine that leads to a port of a pod or a Service until the test ends.
func (n *namespace) forward(pod, port string) string {
	n.t.Helper()
	cmd := exec.CommandContext(n.t.Context(), "kubectl", "-n", n.name, "port-forward", "--address=127.0.0.1",
		pod, ":"+port)
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	line, err := bufio.NewReader(stdout).ReadString('\n')
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(line)
	if address == "" {
		n.t.Fatalf("kubectl port-forward printed %q: %v", line, err)
	}
	return address
}
