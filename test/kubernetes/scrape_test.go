package kubernetes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// podMonitorKind takes the place of the definition that the Prometheus operator installs.
const podMonitorKind = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: podmonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: PodMonitor, plural: podmonitors}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`

// definePodMonitor defines the kind for the time of the test, unless the cluster has it.
func (n *namespace) definePodMonitor() {
	const name = "crd/podmonitors.monitoring.coreos.com"
	if n.kubectl("", "get", name, "--ignore-not-found") == "" {
		n.kubectl(podMonitorKind, "create", "-f", "-")
		n.t.Cleanup(func() { n.kubectl("", "delete", name) })
	}
	n.await("the kind PodMonitor", func() (bool, string) {
		out, err := n.try("", "get", "podmonitors")
		return err == nil, out
	})
}

// target returns the metrics of a pod.
type target func() string

// targets returns the targets that Prometheus makes of the PodMonitor, by the names of their pods.
func (n *namespace) targets() map[string]target {
	n.t.Helper()
	spec := at(n.get("podmonitor", "sluice"), "spec")
	var selector []string
	for label, value := range fields(spec, "selector.matchLabels") {
		selector = append(selector, label+"="+value.(string))
	}
	all := map[string]target{}
	for _, pod := range list(n.get("pods", "-l", strings.Join(selector, ",")), "items") {
		for _, endpoint := range list(spec, "podMetricsEndpoints") {
			keep := at(endpoint, "relabelings.0.regex")
			if keep != nil && keep != fields(pod, "metadata.labels")["app.kubernetes.io/component"] {
				continue
			}
			for _, port := range list(pod, "spec.containers.0.ports") {
				if name := text(pod, "metadata.name"); text(port, "name") == text(endpoint, "port") {
					all[name] = n.target(endpoint, n.forward(name, text(port, "containerPort")), "")
				}
			}
		}
	}
	return all
}

// target requests an endpoint at an address. host is the header Host, or "" for the address.
func (n *namespace) target(endpoint any, address, host string) target {
	scheme, transport := "http", &http.Transport{}
	if text(endpoint, "scheme") == "https" {
		scheme = "https"
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: text(endpoint, "tlsConfig.serverName")}
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(n.secret(at(endpoint, "tlsConfig.ca.secret")))
	}
	token := string(n.secret(at(endpoint, "authorization.credentials")))
	return func() string {
		n.t.Helper()
		request, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet,
			scheme+"://"+address+text(endpoint, "path"), http.NoBody)
		if err != nil {
			n.t.Fatal(err)
		}
		request.Host = host
		request.Header.Set("Authorization", "Bearer "+token)
		answer, err := (&http.Client{Transport: transport}).Do(request)
		if err != nil {
			n.t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			n.t.Fatalf("got %s, %v; want status 200:\n%s", answer.Status, err, body)
		}
		return string(body)
	}
}

// page returns the page of jobs of a coordinator with TLS, requested under a host name.
func (n *namespace) page(host string) string {
	n.t.Helper()
	endpoint := fields(n.get("podmonitor", "sluice"), "spec.podMetricsEndpoints.0")
	endpoint["path"] = "/"
	return n.target(endpoint, n.forward("service/sluice", "http"), host)()
}

// secret returns the value that a reference with a name and a key selects.
func (n *namespace) secret(reference any) []byte {
	n.t.Helper()
	encoded, _ := fields(n.get("secret", text(reference, "name")), "data")[text(reference, "key")].(string)
	value, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(value) == 0 {
		n.t.Fatalf("no value for %v: %v", reference, err)
	}
	return value
}

// metric returns the sum of a metric without labels over all targets, and whether one of them has it.
func metric(targets map[string]target, name string) (sum float64, found bool) {
	line := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`)
	for _, scrape := range targets {
		if m := line.FindStringSubmatch(scrape()); m != nil {
			v, err := strconv.ParseFloat(m[1], 64)
			sum, found = sum+v, found || err == nil
		}
	}
	return sum, found
}
