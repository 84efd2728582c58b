# Three nodes of kepler.jar as a storage service. docs/operating/server.md has the steps.
# .ci/write-daemon-manifest writes this file from the Helm chart.

apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kepler
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: kepler } }
---
# This value is outside the pod template, so that a change of the number of nodes restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kepler-founding
data:
  expected-nodes: "3" # At least a majority, so that only one cluster can form.
---
# For clients. It leaves out pods that start, stop or cannot serve.
apiVersion: v1
kind: Service
metadata:
  name: kepler-clients
spec:
  selector: { app: kepler }
  ports:
    - { name: http, port: 3000, targetPort: http }
---
# One name with the addresses of all pods. The nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: kepler
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: kepler }
  ports: # A service mesh takes the protocol from the name.
    - { name: tcp-gossip, port: 4000 }
    - { name: tcp-transfer, port: 5000 }
    - { name: http, port: 3000 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kepler
spec:
  replicas: 3
  serviceName: kepler
  podManagementPolicy: Parallel # A new cluster needs several pods at once.
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: kepler } }
  template:
    metadata:
      labels:
        app: kepler
    spec:
      terminationGracePeriodSeconds: 600
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints: # Two pods on one machine fail together.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: kepler } }
      containers:
        - name: kepler
          image: kepler:1
          env:
            - { name: NODE_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ADVERTISE_HOST, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: BIND_HOST, value: 0.0.0.0 }
            - { name: SEEDS, value: "kepler:4000" }
            - { name: EXPECTED_NODES, valueFrom: { configMapKeyRef: { name: kepler-founding, key: expected-nodes } } }
            - { name: CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: "kepler", key: "secret" } } }
            - { name: DATA_DIR, value: /data/kepler }
            - { name: STOP_DELAY_S, value: "5" }
            - { name: DISKS, value: lasting }
            - { name: ON_SHUTDOWN, value: leave } # A restart moves no data.
          ports:
            - { name: http, containerPort: 3000 }
            - { name: gossip-udp, containerPort: 4000, protocol: UDP }
            - { name: gossip, containerPort: 4000 }
            - { name: transfer, containerPort: 5000 }
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30 # A frozen JVM would hold up its restart for the grace period of the pod.
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            # A pod stops when the others can do without it.
            preStop: { exec: { command: [ java, -jar, /kepler.jar, status, --await-redundant, "3" ] } }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp } # SQLite unpacks its library there.
      volumes:
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ ReadWriteOnce ]
        resources: { requests: { storage: 100Gi } }
