# The event landing job on the cluster of sluice.yaml. The ConfigMap holds the same job file that `sluice run -f` takes;
# the Job submits it and waits. The key of the job is the uid of the Job, so that a pod that replaces another one waits for the same
# job. With the mode overwrite or upsert, a job that has ended meanwhile runs once more.
#
#   sed "s|sluice:latest|$IMAGE|" deploy/kubernetes/job-events.yaml | kubectl apply -f -    (IMAGE as in sluice.yaml)
#   until kubectl logs -f job/sluice-events | grep .; do sleep 2; done
apiVersion: v1
kind: ConfigMap
metadata:
  name: sluice-events
data:
  job.yaml: |
    name: events
    input: ["s3://lake/landing/day=2021-08-28"]
    out: s3://lake/mart/day=2021-08-28
    partition_by: [type]
    target_file_size: 128MiB
---
apiVersion: batch/v1
kind: Job
metadata:
  name: sluice-events
spec:
  backoffLimit: 4
  template:
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: submit
          image: sluice:latest
          imagePullPolicy: IfNotPresent
          args:
            - submit
            - -f=/jobs/job.yaml
            - --coordinator=sluice:7400
            - --token-file=/run/secrets/sluice/token
            - --key=$(JOB_UID)
            - --wait
          env:
            - name: JOB_UID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
            # Only a cluster with TLS has it.
            - name: SLUICE_TLS_CA
              valueFrom: {configMapKeyRef: {name: sluice-tls, key: SLUICE_TLS_CA, optional: true}}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: job, mountPath: /jobs, readOnly: true}
            - {name: token, mountPath: /run/secrets/sluice, readOnly: true}
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
      volumes:
        - name: job
          configMap: {name: sluice-events}
        - name: token
          secret: {secretName: sluice-token, defaultMode: 0444}
        - name: tls # the certificate of the CA, and no key
          secret: {secretName: sluice-coordinator-tls, defaultMode: 0444, optional: true, items: [{key: ca.crt, path: ca.crt}]}
