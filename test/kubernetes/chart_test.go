//sluice:part deployment

package kubernetes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/programs"
)

// template returns the manifest of a release. values is a file in YAML.
func template(t *testing.T, release, values string, flags ...string) (string, error) {
	t.Helper()
	return run(values, programs.Find(t, "helm"), slices.Concat(
		[]string{"template", release, chart, "-n", "data", "--kube-version", "1.34.0", "-f", "-"}, orInsecure(values),
		flags)...)
}

// orInsecure returns the flags of Helm that permit a cluster whose values say nothing about TLS.
func orInsecure(values string) []string {
	if strings.Contains(values, "mode: job") || strings.Contains(values, "tls:") || strings.Contains(values, "insecure:") {
		return nil
	}
	return []string{"--set=insecure=true"}
}

func render(t *testing.T, values string, flags ...string) map[string]any {
	t.Helper()
	manifest, err := template(t, "sluice", values, flags...)
	if err != nil {
		t.Fatal(err)
	}
	return objects(t, manifest)
}

// Values that the cases below build on.
const (
	asJob      = "mode: job\njob: {args: [compact, s3://lake/mart]}\n"
	withTLS    = "tls: {existingSecret: certs}\n"
	monitored  = "podMonitor: {enabled: true, existingSecret: sluice-metrics}\n"
	scaled     = "autoscaling: {enabled: true}\n"
	restricted = "networkPolicy: {enabled: true}\n"
	exposed    = "ingress: {enabled: true, host: s.example}\n"
	onClaims   = "executor: {scratch: {volumeClaim: true}}\n"
)

// withoutTLS enables the lines of a plain manifest that permit a cluster without TLS.
func withoutTLS(manifest string) string {
	return strings.NewReplacer("# - --insecure", "- --insecure", "appProtocol: tls", "appProtocol: kubernetes.io/h2c").
		Replace(manifest)
}

// The chart is the plain manifest, except for the namespace and three labels of each object. With TLS the pods differ,
// because the manifest has its variables in a ConfigMap.
func TestChartEqualsThePlainManifests(t *testing.T) {
	plain := read(t, root+"/deploy/kubernetes/sluice.yaml")
	if args := argsOf(at(objects(t, plain), coordinatorPod)); slices.Contains(args, "--insecure") {
		t.Errorf("the manifest permits a cluster without TLS unasked: %v", args)
	}
	got, want := render(t, "insecure: true"), objects(t, withoutTLS(plain))
	got[monitor] = render(t, monitored+
		"tls: {existingSecret: sluice-coordinator-tls, executor: {existingSecret: sluice-executor-tls}}")[monitor]
	maps.Copy(want, objects(t, read(t, root+"/deploy/monitoring/podmonitor.yaml")))
	for name, o := range got {
		if text(o, "metadata.namespace") != "data" {
			t.Errorf("%s is not in the namespace of the release", name)
		}
		delete(fields(o, "metadata"), "namespace")
		for _, label := range []string{"app.kubernetes.io/instance", "app.kubernetes.io/managed-by", "helm.sh/chart"} {
			delete(fields(o, "metadata.labels"), label)
		}
	}
	for _, d := range differences("", got, want) {
		t.Error(d)
	}
}

// A cluster has TLS or --insecure, never neither, and keeps its token in both cases.
func TestAClusterNeedsTLSOrInsecure(t *testing.T) {
	if _, err := run("", programs.Find(t, "helm"), "template", "sluice", chart, "--kube-version", "1.34.0"); err == nil ||
		!strings.Contains(err.Error(), "a cluster needs TLS: set tls.existingSecret") {
		t.Errorf("the default values: %v", err)
	}
	for values, want := range map[string]bool{"insecure: true": true, withTLS: false, withTLS + "insecure: true": false} {
		all := render(t, values)
		for _, pod := range []string{coordinatorPod, executorPod} {
			args := argsOf(at(all, pod))
			if slices.Contains(args, "--insecure") != want || !slices.Contains(args, "--token-file=/run/secrets/sluice/token") {
				t.Errorf("%q: %s has the arguments %v", values, pod, args)
			}
		}
	}
}

// A service mesh and a Gateway learn from appProtocol whether a port has TLS.
func TestServicesNameTheirProtocols(t *testing.T) {
	const page = "coordinator: {httpHosts: [a]}\n"
	for values, want := range map[string]string{
		withTLS:          "tls https tcp tcp",
		"insecure: true": "kubernetes.io/h2c http tcp tcp",
		"extraEnv: [{name: SLUICE_TLS_CERT, value: /c}]": "tls https tcp tcp",
	} {
		all := render(t, page+values)
		var got []string
		for _, service := range []string{"sluice", "sluice-coordinator", "sluice-executor"} {
			for _, port := range list(all, "Service/"+service+".spec.ports") {
				got = append(got, text(port, "appProtocol"))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: the protocols are %v, want %s", values, got, want)
		}
	}
}

func differences(path string, got, want any) (found []string) {
	g, gotMap := got.(map[string]any)
	w, wantMap := want.(map[string]any)
	if !gotMap || !wantMap {
		both := []any{got, want}
		if text(both, "0") != text(both, "1") {
			found = append(found, fmt.Sprintf("%s\ngot:  %s\nwant: %s", path, text(both, "0"), text(both, "1")))
		}
		return found
	}
	keys := maps.Clone(g)
	maps.Copy(keys, w)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		found = append(found, differences(path+"."+key, g[key], w[key])...)
	}
	return found
}

// Two releases in a namespace share only the default Secrets of the token and the store.
func TestAnotherReleaseHasOtherNames(t *testing.T) {
	for _, values := range []string{monitored + scaled + restricted + onClaims + exposed, asJob + restricted} {
		manifest, err := template(t, "other", values+"serviceAccount: {create: true}")
		if err != nil {
			t.Fatal(err)
		}
		others := strings.NewReplacer("other-sluice", "", "sluice-token", "", "sluice-store", "", "sluice:latest", "",
			"sluice-metrics", "",
			"/run/secrets/sluice", "", "helm.sh/chart\":\"sluice", "", "sluice_executors_wanted", "")
		all := objects(t, manifest)
		for name := range all {
			if _, after, found := strings.Cut(others.Replace(text(all, name)), "sluice"); found {
				t.Errorf("%s has a name of another release: sluice%.40s", name, after)
			}
		}
	}
}

// Paths in the objects of the release "sluice".
const (
	coordinators   = "StatefulSet/sluice-coordinator.spec"
	executors      = "StatefulSet/sluice-executor.spec"
	cron           = "CronJob/sluice.spec"
	coordinatorPod = coordinators + ".template"
	executorPod    = executors + ".template"
	jobPod         = cron + ".jobTemplate.spec.template"
	container      = ".spec.containers.0"
	autoscaler     = "HorizontalPodAutoscaler/sluice-executor.spec"
	monitor        = "PodMonitor/sluice"
	budget         = "PodDisruptionBudget/sluice-executor"
	diskRequest    = container + ".resources.requests.ephemeral-storage"
	ingress        = "Ingress/sluice"
	scratchClaim   = ".spec.volumes.0.ephemeral.volumeClaimTemplate.spec"
	// Paths that begin with these names are checked in several pods.
	everyPod   = "every pod"
	clusterPod = "coordinator and executor"
	writerPod  = "coordinator and job"
)

// effect states that the value at a path contains a text if a key has a value, and not otherwise.
type effect struct {
	key, value string // the value is JSON
	with       string // other values
	path, want string
}

var digest = "sha256:" + strings.Repeat("0", 64)

var effects = []effect{
	{"fullnameOverride", `"lake"`, "", "Service/lake.spec.selector", `"lake"`},
	{"image.repository", `"r.example/s"`, "", everyPod + container + ".image", "r.example/s:latest"},
	{"image.tag", `"v2"`, "", everyPod + container + ".image", "sluice:v2"},
	{"image.digest", `"` + digest + `"`, "", everyPod + container + ".image", "sluice@" + digest},
	{"image.pullPolicy", `"Always"`, "", everyPod + container + ".imagePullPolicy", "Always"},
	{"imagePullSecrets", `[{"name":"p"}]`, "", everyPod + ".spec.imagePullSecrets", `[{"name":"p"}]`},
	{"store.existingSecret", `"aws"`, "", everyPod + container + ".envFrom", `{"secretRef":{"name":"aws"}}`},
	{"logFormat", `"json"`, "", everyPod + container + ".args", `"--log-format=json"`},
	{"history.url", `"s3://b/h"`, "", writerPod + container + ".args", `"--history=s3://b/h","--history-keep=90d"`},
	{"history.url", `"/lake/h"`, "extraVolumeMounts: [{name: l, mountPath: /lake}]\n", writerPod + container + ".args",
		`"--history=/lake/h"`},
	{"history.keep", `"7d"`, "history: {url: s3://b/h}\n", writerPod + container + ".args", `"--history-keep=7d"`},
	{"history.existingClaim", `"h"`, "", writerPod + container + ".args", `"--history=/history"`},
	{"history.existingClaim", `"h"`, "", writerPod + container + ".volumeMounts", `"/history","name":"history"`},
	{"history.existingClaim", `"h"`, "", writerPod + ".spec.volumes", `"history","persistentVolumeClaim":{"claimName":"h"}`},
	{"serviceAccount.create", "true", "", "ServiceAccount/sluice.kind", "ServiceAccount"},
	{"serviceAccount.create", "true", "", everyPod + ".spec.serviceAccountName", "sluice"},
	{"serviceAccount.name", `"etl"`, "", everyPod + ".spec.serviceAccountName", "etl"},
	{"serviceAccount.name", `"etl"`, "serviceAccount: {create: true}\n", "ServiceAccount/etl.kind", "ServiceAccount"},
	{"serviceAccount.annotations", `{"a":"b"}`, "", "ServiceAccount/sluice.metadata.annotations", `{"a":"b"}`},
	{"serviceAccount.annotations", `{"a":"b"}`, "", everyPod + ".spec.serviceAccountName", "sluice"},
	{"extraEnv", `[{"name":"A","value":"1"}]`, "", everyPod + container + ".env", `{"name":"A","value":"1"}]`},
	{"extraEnvFrom", `[{"configMapRef":{"name":"c"}}]`, "", everyPod + container + ".envFrom", `{"name":"c"}}]`},
	{"extraVolumes", `[{"name":"l","emptyDir":{}}]`, "", everyPod + ".spec.volumes", `"name":"l"}]`},
	{"extraVolumeMounts", `[{"name":"l","mountPath":"/l"}]`, "", everyPod + container + ".volumeMounts",
		`"/l","name":"l"`},
	{"prepareVolumes", "false", withLake, coordinatorPod + ".spec.initContainers", "null"},
	{"podAnnotations", `{"a":"b"}`, "", everyPod + ".metadata.annotations", `{"a":"b"}`},
	{"podLabels", `{"a":"b"}`, "", everyPod + ".metadata.labels", `"a":"b"`},
	{"priorityClassName", `"batch"`, "", everyPod + ".spec.priorityClassName", "batch"},
	{"nodeSelector", `{"a":"b"}`, "", everyPod + ".spec.nodeSelector", `{"a":"b"}`},
	{"tolerations", `[{"key":"k"}]`, "", everyPod + ".spec.tolerations", `[{"key":"k"}]`},
	{"affinity", `{"nodeAffinity":{}}`, "", everyPod + ".spec.affinity", "nodeAffinity"},
	{"podSecurityContext", `{"runAsUser":1000}`, "", everyPod + ".spec.securityContext", `"runAsUser":1000`},
	{"securityContext", `{"runAsUser":1000}`, "", everyPod + container + ".securityContext", `"runAsUser":1000`},

	{"networkPolicy.enabled", "true", "", "NetworkPolicy/sluice.spec.ingress.0", `{"port":7401,"protocol":"UDP"}`},
	{"networkPolicy.enabled", "true", asJob, "NetworkPolicy/sluice.spec", `{"podSelector":{"matchLabels":`},
	{"networkPolicy.clients", `[{"podSelector":{"matchLabels":{"a":"b"}}}]`, restricted,
		"NetworkPolicy/sluice-clients.spec.ingress", `{"a":"b"}}}],"ports":[{"port":7400}]`},
	{"networkPolicy.clients", "[]", restricted, "NetworkPolicy/sluice-clients", "null"},
	{"networkPolicy.monitoring", `[{"podSelector":{"matchLabels":{"a":"b"}}}]`, restricted,
		"NetworkPolicy/sluice.spec.ingress.1", `{"a":"b"}}}],"ports":[{"port":7402}]`},
	{"networkPolicy.monitoring", "[]", restricted, "NetworkPolicy/sluice.spec.ingress.1", "null"},

	{"job.schedule", `"@hourly"`, asJob, cron + ".schedule", "@hourly"},
	{"job.timeZone", `"Europe/Berlin"`, asJob, cron + ".timeZone", "Europe/Berlin"},
	{"job.suspend", "true", asJob, cron + ".suspend", "true"},
	{"job.args", `["compact","a: \"b\""]`, asJob, jobPod + container + ".args", `["compact","a: \"b\""]`},
	{"job.spec", `{"max_rows_per_file":10000000}`, "mode: job\njob: {spec: {out: o}}\n", "ConfigMap/sluice-job.data",
		`"job.yaml":"max_rows_per_file: 10000000\n`},
	{"job.backoffLimit", "0", asJob, cron + ".jobTemplate.spec.backoffLimit", "0"},
	{"job.activeDeadlineSeconds", "1000000", asJob, cron + ".jobTemplate.spec.activeDeadlineSeconds", "1000000"},
	{"job.resources.requests", `{"cpu":7}`, asJob, jobPod + container + ".resources.requests.cpu", "7"},
	{"job.resources.limits", `{"cpu":7}`, asJob, jobPod + container + ".resources.limits.cpu", "7"},
	{"job.scratch.size", `"7Gi"`, asJob, jobPod + ".spec.volumes.0.emptyDir.sizeLimit", "7Gi"},
	{"job.scratch.size", `"5Gi"`, asJob, jobPod + container + ".env", `"SLUICE_TEMP_LIMIT","value":"4608MiB"`},
	{"job.scratch.request", `"7Gi"`, asJob, jobPod + diskRequest, "7Gi"},
	{"job.scratch.volumeClaim", "true", asJob, jobPod + scratchClaim, `"storage":"100Gi"`},
	{"job.scratch.storageClass", `"ssd"`, "mode: job\njob: {args: [gc], scratch: {volumeClaim: true}}\n",
		jobPod + scratchClaim + ".storageClassName", "ssd"},

	{"allow", `["s3://b/a b","/l"]`, "", coordinatorPod + container + ".args", `"--allow=s3://b/a b","--allow=/l"`},
	{"auth.existingSecret", `"t"`, "", clusterPod + ".spec.volumes", `"secretName":"t"`},
	{"auth.gossipSecret", `"g"`, "", clusterPod + ".spec.volumes", `"gossip","secret":{"defaultMode":292,"secretName":"g"}`},
	{"auth.gossipSecret", `"g"`, "", clusterPod + container + ".args", "--gossip-key-file=/run/secrets/gossip/key"},
	{"auth.gossipSecret", `"g"`, "", clusterPod + container + ".volumeMounts", `"/run/secrets/gossip","name":"gossip"`},
	{"tls.existingSecret", `"c"`, "", clusterPod + ".spec.volumes", `"tls","secret":{"defaultMode":292,"secretName":"c"}`},
	{"tls.existingSecret", `"c"`, "", clusterPod + container + ".env", `"SLUICE_TLS_KEY","value":"/run/secrets/tls/tls.key"`},
	{"tls.existingSecret", `"c"`, monitored, monitor + ".spec.podMetricsEndpoints.1.tlsConfig",
		`{"ca":{"secret":{"key":"ca.crt","name":"c"}},"serverName":"executor.sluice"}`},
	{"tls.executor.existingSecret", `"e"`, withTLS, executorPod + ".spec.volumes", `"secretName":"e"`},

	{"service.type", `"LoadBalancer"`, "", "Service/sluice.spec.type", "LoadBalancer"},
	{"service.annotations", `{"a":"b"}`, "", "Service/sluice.metadata.annotations", `{"a":"b"}`},
	{"ingress.enabled", "true", "ingress: {host: h}\n", ingress + ".spec.rules", `{"name":"sluice","port":{"name":"grpc"}}`},
	{"ingress.host", `"o.example"`, exposed, ingress + ".spec.rules.0.host", "o.example"},
	{"ingress.className", `"nginx"`, exposed, ingress + ".spec.ingressClassName", "nginx"},
	{"ingress.existingSecret", `"c"`, exposed, ingress + ".spec.tls", `{"hosts":["s.example"],"secretName":"c"}`},
	{"ingress.annotations", `{"a":"b"}`, exposed, ingress + ".metadata.annotations", `{"a":"b","nginx`},
	{"tls.existingSecret", `"c"`, exposed, ingress + ".metadata.annotations", `"GRPCS"`},

	{"coordinator.replicas", "5", "", coordinators + ".replicas", "5"},
	{"coordinator.replicas", "5", "", coordinatorPod + container + ".args", "--servers=5"},
	{"coordinator.executorTimeout", `"1h"`, "", coordinatorPod + container + ".args", "--executor-timeout=1h"},
	{"coordinator.httpHosts", `["s.example"]`, "", coordinatorPod + container + ".args", "--http-host=s.example"},
	{"coordinator.httpHosts", `["s.example"]`, "", "Service/sluice.spec.ports", `"name":"http","port":7402}`},
	{"coordinator.extraArgs", `["--allow=/l"]`, "", coordinatorPod + container + ".args", `"--allow=/l"]`},
	{"coordinator.resources.requests", `{"cpu":7}`, "", coordinatorPod + container + ".resources.requests.cpu", "7"},
	{"coordinator.resources.limits", `{"cpu":7}`, "", coordinatorPod + container + ".resources.limits.cpu", "7"},
	{"coordinator.persistence.size", `"7Gi"`, "", coordinators + ".volumeClaimTemplates", `"storage":"7Gi"`},
	{"coordinator.persistence.storageClass", `"ssd"`, "", coordinators + ".volumeClaimTemplates", `ClassName":"ssd"`},
	{"coordinator.nodeSelector", `{"c":"d"}`, "nodeSelector: {a: b}\n", coordinatorPod + ".spec.nodeSelector",
		`{"c":"d"}`},
	{"coordinator.tolerations", `[{"key":"k"}]`, "", coordinatorPod + ".spec.tolerations", `[{"key":"k"}]`},
	{"coordinator.affinity", `{"nodeAffinity":{}}`, "", coordinatorPod + ".spec.affinity", "nodeAffinity"},

	{"executor.replicas", "0", "", executors + ".replicas", "0"},
	{"executor.leaveTimeoutSeconds", "200", "", executorPod + container + ".args", "--leave-timeout=200s"},
	{"executor.leaveTimeoutSeconds", "200", "", executorPod + ".spec.terminationGracePeriodSeconds", "210"},
	{"executor.extraArgs", `["--slots=2"]`, "", executorPod + container + ".args", `"--slots=2"]`},
	{"executor.resources.requests", `{"cpu":7}`, "", executorPod + container + ".resources.requests.cpu", "7"},
	{"executor.resources.limits", `{"cpu":7}`, "", executorPod + container + ".resources.limits.cpu", "7"},
	{"executor.scratch.size", `"5Gi"`, "", executorPod + ".spec.volumes.0.emptyDir.sizeLimit", "5Gi"},
	{"executor.scratch.size", `"5Gi"`, "", executorPod + container + ".args", "--temp-limit=4608MiB"},
	{"executor.scratch.size", `"5Gi"`, "", executorPod + diskRequest, "5Gi"},
	{"executor.scratch.request", `"70Gi"`, "", executorPod + diskRequest, "70Gi"},
	{"executor.resources.requests", `{"ephemeral-storage":"3Gi"}`, "", executorPod + diskRequest, "3Gi"},
	{"executor.resources.limits", `{"ephemeral-storage":"3Gi"}`, "", executorPod + diskRequest, "null"},
	{"executor.scratch.volumeClaim", "true", "", executorPod + diskRequest, "null"},
	{"executor.scratch.volumeClaim", "false", onClaims, executorPod + container + ".env", `RESERVE","value":"20%"`},
	{"extraEnv", `[{"name":"SLUICE_TEMP_RESERVE","value":"30%"}]`, "", executorPod + container + ".env.3", "30%"},
	{"executor.scratch.volumeClaim", "true", "", executorPod + scratchClaim, `"storage":"100Gi"`},
	{"executor.scratch.volumeClaim", "true", "", executorPod + ".spec.volumes.0.emptyDir", "null"},
	{"executor.scratch.size", `"5Gi"`, onClaims, executorPod + scratchClaim, `"storage":"5Gi"`},
	{"executor.scratch.storageClass", `"ssd"`, onClaims, executorPod + scratchClaim + ".storageClassName", "ssd"},
	{"executor.disruptionBudget.enabled", "false", "", budget, "null"},
	{"executor.disruptionBudget.maxUnavailable", "3", "", budget + ".spec", `"maxUnavailable":3,`},
	{"executor.disruptionBudget.maxUnavailable", `"10%"`, "", budget + ".spec", `"maxUnavailable":"10%"`},
	{"executor.nodeSelector", `{"c":"d"}`, "nodeSelector: {a: b}\n", executorPod + ".spec.nodeSelector", `{"c":"d"}`},
	{"executor.tolerations", `[{"key":"k"}]`, "", executorPod + ".spec.tolerations", `[{"key":"k"}]`},
	{"executor.affinity", `{"nodeAffinity":{}}`, "", executorPod + ".spec.affinity", "nodeAffinity"},

	{"podMonitor.enabled", "true", "podMonitor: {existingSecret: r}\n", monitor + ".kind", "PodMonitor"},
	{"podMonitor.labels", `{"release":"p"}`, monitored, monitor + ".metadata.labels.release", "p"},
	{"podMonitor.interval", `"15s"`, monitored, monitor + ".spec.podMetricsEndpoints.0.interval", "15s"},
	{"podMonitor.existingSecret", `"r"`, monitored, monitor + ".spec.podMetricsEndpoints.0.authorization", `"name":"r"`},
	{"autoscaling.enabled", "true", "", autoscaler + ".metrics",
		`"sluice_executors_wanted","selector":{"matchLabels":{"app_kubernetes_io_name":"sluice"}}},"target":{"averageValue":"1"`},
	{"autoscaling.minReplicas", "2", scaled, autoscaler + ".minReplicas", "2"},
	{"autoscaling.maxReplicas", "50", scaled, autoscaler + ".maxReplicas", "50"},
	{"autoscaling.metricLabels", `{"a":"b"}`, scaled, autoscaler + ".metrics", `"matchLabels":{"a":"b"}`},
	{"autoscaling.metricLabels", "{}", scaled, autoscaler + ".metrics.0.external.metric.selector", "null"},
	{"autoscaling.behavior", `{"scaleDown":{}}`, scaled, autoscaler + ".behavior", "scaleDown"},
}

func TestEachValueHasItsEffect(t *testing.T) {
	groups := map[string][]string{
		everyPod:   {coordinatorPod, executorPod, jobPod},
		clusterPod: {coordinatorPod, executorPod},
		writerPod:  {coordinatorPod, jobPod},
	}
	rendered := map[string]map[string]any{}
	once := func(values string, flags ...string) map[string]any {
		key := fmt.Sprint(values, flags)
		if rendered[key] == nil {
			rendered[key] = render(t, values, flags...)
		}
		return rendered[key]
	}
	for _, e := range effects {
		first, rest, _ := strings.Cut(e.path, ".")
		starts := groups[first]
		if starts == nil {
			starts = []string{first}
		}
		for _, start := range starts {
			values, path := e.with, strings.TrimSuffix(start+"."+rest, ".")
			if start == jobPod {
				values += asJob
			}
			before, after := text(once(values), path), text(once(values, "--set-json", e.key+"="+e.value), path)
			if strings.Contains(before, e.want) || !strings.Contains(after, e.want) {
				t.Errorf("%s=%s must add %s to %s\nwithout: %s\nwith:    %s", e.key, e.value, e.want, path, before, after)
			}
		}
	}
}

// withoutEffect are the values that other tests cover. tls.allowRemoval needs a running cluster.
var withoutEffect = []string{"mode", "global", "insecure", "tls.allowRemoval"}

// values.yaml, the schema and the list of effects have the same keys. Helm refuses a key that only values.yaml has.
func TestEachValueIsDescribedAndTested(t *testing.T) {
	schema := decode(t, read(t, chart+"/values.schema.json"))
	var walk func(prefix string, node any, defaults map[string]any)
	walk = func(prefix string, node any, defaults map[string]any) {
		for name, property := range fields(node, "properties") {
			if definition, ok := strings.CutPrefix(text(property, "$ref"), "#/definitions/"); ok {
				property = at(schema, "definitions."+definition)
			}
			key := prefix + name
			if _, ok := defaults[name]; !ok && key != "global" { // Helm adds global to the values of a subchart
				t.Errorf("values.yaml lacks %s", key)
			}
			if at(property, "properties") != nil {
				walk(key+".", property, fields(defaults, name))
			} else if !slices.Contains(withoutEffect, key) &&
				!slices.ContainsFunc(effects, func(e effect) bool { return e.key == key }) {
				t.Errorf("the list effects lacks %s", key)
			}
		}
	}
	walk("", schema, decode(t, read(t, chart+"/values.yaml")))
}

func TestModeJobHasOnlyACronJob(t *testing.T) {
	if got := slices.Collect(maps.Keys(render(t, asJob))); !slices.Equal(got, []string{"CronJob/sluice"}) {
		t.Errorf("the objects are %v", got)
	}
}

func TestARunIsNotRepeatedIfThatCannotHelp(t *testing.T) {
	if got := text(render(t, asJob), cron+".jobTemplate.spec.podFailurePolicy.rules.0"); !strings.Contains(got,
		"FailJob") || !strings.Contains(got, "[2,5]") {
		t.Errorf("got the rule %s, want one that fails the job for the exit codes 2 and 5", got)
	}
}

func TestAutoscalingBeginsAtZeroWhereKubernetesCan(t *testing.T) {
	for version, want := range map[string]string{"1.36.9": "1", "1.37.0": "0", "v1.38.1-eks-4f2d": "0"} {
		if got := text(render(t, scaled, "--kube-version", version), autoscaler+".minReplicas"); got != want {
			t.Errorf("Kubernetes %s: minReplicas is %s", version, got)
		}
	}
}

func TestBadValuesAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		"allow: [lake]":                         "allow",
		"logFormat: yaml":                       "logFormat",
		asJob + "allow: [/l]":                   "allow has no effect in mode job",
		"ingress: {enabled: true}":              "needs ingress.host",
		asJob + exposed:                         "ingress.enabled has no effect in mode job",
		"mode: cron":                            "mode",
		"toleration: []":                        "toleration",
		"tls: {existingsecret: c}":              "existingsecret",
		"image: sluice:v1":                      "image",
		"image: {tag: 1.10}":                    "tag",
		"auth: {existingSecret: ''}":            "existingSecret",
		"extraEnv: {A: b}":                      "extraEnv",
		"podAnnotations: {a: true}":             "podAnnotations",
		"history: {url: history}":               "url",
		"history: {keep: 3 months}":             "keep",
		"coordinator: {replicas: 2}":            "replicas",
		"coordinator: {executorTimeout: '600'}": "executorTimeout",
		"executor: {replicas: -1}":              "replicas",
		"executor: {scratch: {size: 100G}}":     "size",
		"executor: {resources: {limit: {}}}":    "limit",

		"mode: job\njob: {args: [gc], schedule: nightly}": "schedule",
		"mode: job": "needs either job.args",
		"mode: job\njob: {args: [gc], spec: {out: o}}": "needs either job.args",
		"job: {args: [gc]}":                            "set mode to job",
		asJob + scaled:                                 "autoscaling.enabled has no effect in mode job",
		asJob + monitored:                              "podMonitor.enabled has no effect in mode job",
		asJob + withTLS:                                "tls.existingSecret has no effect in mode job",

		"insecure: false":             "a cluster needs TLS",
		"insecure: 'false'":           "insecure",
		asJob + "insecure: true":      "insecure has no effect in mode job",
		"podMonitor: {enabled: true}": "name it in podMonitor.existingSecret",

		"podMonitor: {enabled: true, existingSecret: sluice-token}": "must not get the cluster's token",

		"executor: {disruptionBudget: {maxUnavailable: 0}}":    "maxUnavailable",
		"executor: {disruptionBudget: {maxUnavailable: 0%}}":   "maxUnavailable",
		"executor: {disruptionBudget: {maxUnavailable: '2'}}":  "maxUnavailable",
		"executor: {scratch: {storageClass: ssd}}":             "set executor.scratch.volumeClaim",
		"job: {scratch: {storageClass: ssd}}":                  "set job.scratch.volumeClaim",
		"fullnameOverride: " + strings.Repeat("a", 41):         "at most 40",
		"history: {url: s3://b/h, existingClaim: h}":           "set one of them",
		"history: {url: /tmp/history}":                         "is not on a volume",
		"serviceAccount: {create: false, annotations: {a: b}}": "only to an account that the chart creates",
		"podLabels: {app.kubernetes.io/name: x}":               "remove this label",
		"tls: {executor: {existingSecret: e}}":                 "needs tls.existingSecret",
		scaled + "executor: {replicas: 0}":                     "both set the number of executors",
		"autoscaling: {enabled: true, minReplicas: 11}":        "greater than autoscaling.maxReplicas",
		"autoscaling: {enabled: true, minReplicas: 0}":         "needs Kubernetes 1.37",
	} {
		if _, err := template(t, "sluice", values); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want an error with %q, got %v", values, want, err)
		}
	}
}

// The program accepts all flags that the chart can pass to it. With --help it parses them and does nothing else.
func TestChartUsesFlagsThatExist(t *testing.T) {
	program := theProgram(t)
	const history = "history: {url: s3://b/h}\nlogFormat: json\n"
	cluster := render(t, history+"allow: [/l]\nauth: {gossipSecret: g}\ncoordinator: {httpHosts: [a]}\n"+
		"executor: {scratch: {size: 5Gi}}")
	for _, pod := range []any{
		at(cluster, coordinatorPod), at(cluster, executorPod), at(render(t, history+asJob), jobPod),
		at(render(t, history+"mode: job\njob: {spec: {out: o}}"), jobPod),
	} {
		args := argsOf(pod)
		if out := mustRun(t, "", program, append(args, "--help")...); !strings.Contains(out, "sluice "+args[0]+" ") {
			t.Errorf("%v: got %s, want the help of this command", args, out)
		}
	}
}

func TestChartPassesLint(t *testing.T) {
	for _, values := range []string{withTLS + monitored + scaled + restricted + onClaims + exposed, asJob} {
		mustRun(t, values, programs.Find(t, "helm"), "lint", "--strict", chart, "-f", "-")
	}
}
