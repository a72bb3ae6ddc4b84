# Sluice on Kubernetes: three coordinators and any number of executors. The chart in deploy/helm/sluice installs the same
# objects (docs/operate/kubernetes.md).
#
# First create the certificates and the Secrets:
#
#   sluice tls create tls
#   for p in coordinator executor; do kubectl create secret generic sluice-$p-tls --from-file=ca.crt=tls/ca.pem \
#     --from-file=tls.crt=tls/$p.pem --from-file=tls.key=tls/$p-key.pem; done
#   kubectl create configmap sluice-tls --from-literal=SLUICE_TLS_CA=/run/secrets/tls/ca.crt \
#     --from-literal=SLUICE_TLS_CERT=/run/secrets/tls/tls.crt --from-literal=SLUICE_TLS_KEY=/run/secrets/tls/tls.key
#   kubectl create secret generic sluice-token --from-file=token=.cluster/token     (make token writes the file)
#   kubectl create secret generic sluice-store --from-env-file=store.env            (AWS_REGION, AWS_ACCESS_KEY_ID, ...)
#
# Then start the cluster:
#
#   export IMAGE=registry.example.com/sluice:VERSION                                (make image builds sluice:VERSION; tag and push it)
#   sed "s|sluice:latest|$IMAGE|" deploy/kubernetes/sluice.yaml | kubectl apply -f -
#   kubectl scale statefulset sluice-executor --replicas=3                          (also while jobs run)
#
# Add an argument --allow=s3://BUCKET/PREFIX to the coordinators for each place with data. Without it, only the cluster's
# own token may submit jobs.
#
# Without TLS the pods refuse to start, unless you enable the two lines with --insecure below. The token then stays in
# force, but travels unencrypted, like your data. To switch TLS on or off in a cluster that runs, all pods must change at the
# same time: `kubectl delete pod -l app.kubernetes.io/name=sluice`. Running jobs continue.
#
# The number of executors is not in this file, so that applying it again does not undo a scaling.
#
# Jobs: deploy/kubernetes/job-events.yaml, or from outside `kubectl port-forward service/sluice 7400` and
# `sluice submit -f job.yaml --token-file .cluster/token --tls-ca tls/ca.pem`.
#
# The image sluice:latest is only for a first try: nodes that have it do not pull it again. docs/operate/upgrades.md has the steps of an
# upgrade. Data is in an object store; sluice-store may be missing where the nodes' own role gives access. Pods reach each other on
# the ports 7400 (gRPC) and 7401 (gossip, TCP and UDP). Port 7402 serves health checks, and metrics to the role read.
#
# For data on a shared file system, create the claim "lake" (ReadWriteMany), and mount it at /lake with this command. A pod that
# mounts a lake must have no fsGroup: the kubelet would change the group and the mode of every file.
#
#   sed -e '/^ *fsGroup:/d' -e 's/^#lake//' -e 's/^#init//' -e "s|sluice:latest|$IMAGE|" \
#     deploy/kubernetes/sluice.yaml | kubectl apply -f -
#
# The lines with #init let the coordinators write to new volumes, by a container that runs as root. A cluster that has run
# without the lake does not need them. So if your namespace refuses root, add the lake later, and leave out that expression.

# The names by which coordinators and executors find each other. They include coordinators that are not ready yet.
apiVersion: v1
kind: Service
metadata:
  name: sluice-coordinator
  labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
  # A service mesh must pass the bytes on unchanged, with TLS and without.
  ports: [{name: grpc, port: 7400, appProtocol: tcp}]
---
# Gives each executor pod the name under which it serves its blocks.
apiVersion: v1
kind: Service
metadata:
  name: sluice-executor
  labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
  ports: [{name: grpc, port: 7400, appProtocol: tcp}]
---
# For clients: any coordinator that knows a leader.
apiVersion: v1
kind: Service
metadata:
  name: sluice
  labels: {app.kubernetes.io/name: sluice}
spec:
  selector: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
  # Without TLS, a GRPCRoute needs kubernetes.io/h2c here.
  ports: [{name: grpc, port: 7400, appProtocol: tls}]
---
# Two of three coordinators must run: a drain of a node waits for that.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sluice-coordinator
  labels: {app.kubernetes.io/name: sluice}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sluice-coordinator
  labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
spec:
  serviceName: sluice-coordinator
  replicas: 3
  # Start all pods at once: the cluster begins when the three coordinators have found each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532 # never with a lake: see above
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: coordinator}
#init      initContainers:
#init        - name: prepare-volumes
#init          image: sluice:latest
#init          imagePullPolicy: IfNotPresent
#init          args: [prepare-volumes, --group=65532, /data]
#init          resources:
#init            requests: {cpu: 10m, memory: 64Mi}
#init            limits: {memory: 128Mi}
#init          securityContext:
#init            runAsUser: 0
#init            runAsNonRoot: false
#init            allowPrivilegeEscalation: false
#init            readOnlyRootFilesystem: true
#init            capabilities: {drop: [ALL]}
#init          volumeMounts: [{name: data, mountPath: /data}]
      containers:
        - name: coordinator
          image: sluice:latest
          imagePullPolicy: IfNotPresent
          args:
            - coordinator
            - --listen=0.0.0.0:7400
            - --gossip-port=7401
            - --http=0.0.0.0:7402
            - --advertise=$(POD_NAME).sluice-coordinator
            - --servers=3
            # The time for which a job waits for an executor: nodes may have to start first.
            - --executor-timeout=10m
            - --join=sluice-coordinator:7400
            - --data-dir=/data
            - --token-file=/run/secrets/sluice/token
            # - --insecure
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          envFrom:
            - secretRef: {name: sluice-store, optional: true}
            - configMapRef: {name: sluice-tls, optional: true}
          ports: [{name: grpc, containerPort: 7400}, {name: gossip, containerPort: 7401}, {name: gossip-udp, containerPort: 7401, protocol: UDP}, {name: http, containerPort: 7402}]
          # A coordinator is ready while a leader is known. Without a leader a restart does not help, so liveness only checks
          # that it answers.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: http}
            initialDelaySeconds: 30
            failureThreshold: 6
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: token, mountPath: /run/secrets/sluice, readOnly: true}
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
#lake            - {name: lake, mountPath: /lake}
      volumes:
        - name: token
          secret: {secretName: sluice-token, defaultMode: 0444}
        - name: tls
          secret: {secretName: sluice-coordinator-tls, defaultMode: 0444, optional: true}
        - name: tmp
          emptyDir: {}
#lake        - {name: lake, persistentVolumeClaim: {claimName: lake}}
  # The journal and the id of the server. They must outlive the pod.
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# An executor that stops copies its map outputs to the others, so a drain must not stop them all at once.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sluice-executor
  labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
spec:
  maxUnavailable: 1
  # An executor that cannot start does not hold up the drain of its node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sluice-executor
  labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
spec:
  serviceName: sluice-executor
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
  template:
    metadata:
      labels: {app.kubernetes.io/name: sluice, app.kubernetes.io/component: executor}
    spec:
      automountServiceAccountToken: false
      # Longer than --leave-timeout, in which an executor copies its blocks to other executors.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532 # never with a lake: see above
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: executor
          image: sluice:latest
          imagePullPolicy: IfNotPresent
          args:
            - executor
            - --coordinator=sluice-coordinator:7400
            - --listen=0.0.0.0:7400
            - --gossip-port=7401
            - --http=0.0.0.0:7402
            - --advertise=$(POD_NAME).sluice-executor
            - --temp-dir=/scratch
            # Below the sizeLimit of the volume: Kubernetes evicts pods that exceed it.
            - --temp-limit=90GiB
            - --leave-timeout=50s
            - --token-file=/run/secrets/sluice/token
            # - --insecure
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Copies of map outputs are stored on other nodes.
            - name: SLUICE_NODE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # Without a CPU limit a pod sees all CPUs of its node; only the request, rounded up, is guaranteed.
            - name: SLUICE_THREADS
              valueFrom: {resourceFieldRef: {resource: requests.cpu}}
            # A kubelet evicts pods if less than 10 % of its disk is free, or 15 % if the disk also holds images.
            - {name: SLUICE_TEMP_RESERVE, value: "20%"}
          envFrom:
            - secretRef: {name: sluice-store, optional: true}
            - configMapRef: {name: sluice-tls, optional: true}
          ports: [{name: grpc, containerPort: 7400}, {name: gossip, containerPort: 7401}, {name: gossip-udp, containerPort: 7401, protocol: UDP}, {name: http, containerPort: 7402}]
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: http}
            initialDelaySeconds: 30
            failureThreshold: 6
          # The executor derives its memory limit from this limit.
          resources:
            requests: {cpu: "4", memory: 8Gi, ephemeral-storage: 10Gi}
            limits: {memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: token, mountPath: /run/secrets/sluice, readOnly: true}
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
#lake            - {name: lake, mountPath: /lake}
      volumes:
        - name: scratch # map outputs; a restarted container uses them again
          emptyDir: {sizeLimit: 100Gi}
        - name: token
          secret: {secretName: sluice-token, defaultMode: 0444}
        - name: tls
          secret: {secretName: sluice-executor-tls, defaultMode: 0444, optional: true}
        - name: tmp
          emptyDir: {}
#lake        - {name: lake, persistentVolumeClaim: {claimName: lake}}
