# For the Prometheus operator: reads the metrics of all pods of deploy/kubernetes/sluice.yaml. The secret must contain one
# token; if several are accepted, name a secret with the first one. For a cluster with TLS, use the PodMonitor of the Helm chart.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice
  labels: {app.kubernetes.io/name: sluice}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: sluice}
  podTargetLabels: [app.kubernetes.io/name]
  podMetricsEndpoints:
    - port: http
      path: /metrics
      authorization: {credentials: {name: sluice-token, key: token}}
