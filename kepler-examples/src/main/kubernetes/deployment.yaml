# The photo album, on disks that end with their pods. docs/operating/deploying.md has the steps.
# Empty pods restore the backup, whose target is in the secret album-backup. Each write waits for that target, so prefer statefulset.yaml.
# Do not add an autoscaler, which removes several pods at once. Use autoscaling.yaml instead.
apiVersion: v1
kind: Service
metadata:
  name: album
spec:
  selector: { app: album }
  ports: [ { name: http, port: 80, targetPort: http } ]
---
# One name with the addresses of all pods. The nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: album-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: album }
  ports: # A service mesh takes the protocol from the name.
    - { name: tcp-gossip, port: 4000 }
    - { name: tcp-transfer, port: 5000 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: album
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: album } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: album
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } # An old pod stops after a new one has its copies.
  selector: { matchLabels: { app: album } }
  template:
    metadata:
      labels: { app: album }
    spec:
      # The hook takes 5 s, requests up to 30, the drain 100 and the node 15.
      terminationGracePeriodSeconds: 160 # Raise it and the drain timeout for more than a few gigabytes.
      enableServiceLinks: false # A Service named kepler would set KEPLER_PORT, which Spring takes for a property.
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # Two pods on one machine fail together.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: album } }
      containers:
        - name: album
          image: album:1
          env:
            - { name: KEPLER_LABEL, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: KEPLER_ADVERTISE_HOST, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: KEPLER_BIND_HOST, value: 0.0.0.0 }
            - { name: KEPLER_SEEDS, value: "album-nodes:4000" }
            - { name: KEPLER_EXPECTED_NODES, value: "3" }
            - { name: KEPLER_DISKS, value: temporary }
            - { name: KEPLER_BACKUP, value: offsite }
            - { name: KEPLER_TARGETS_FILE, value: /backup/targets.json }
            - { name: KEPLER_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: album, key: cluster-secret } } }
            - { name: KEPLER_DATA_DIRECTORY, value: /data/kepler }
            - { name: KEPLER_DRAIN_TIMEOUT, value: 100s } # Within the grace period.
          ports:
            - { name: http, containerPort: 8080 }
            - { name: gossip-udp, containerPort: 4000, protocol: UDP }
            - { name: gossip, containerPort: 4000 }
            - { name: transfer, containerPort: 5000 }
          startupProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
            terminationGracePeriodSeconds: 30
          livenessProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
            timeoutSeconds: 5
            terminationGracePeriodSeconds: 30 # A frozen JVM would hold up its restart for the grace period of the pod.
          readinessProbe:
            httpGet: { path: /actuator/health/readiness, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop: { exec: { command: [ sleep, "5" ] } } # Requests still arrive for a moment after the deletion.
          resources:
            requests: { cpu: 250m, memory: 1Gi, ephemeral-storage: 10Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backup, mountPath: /backup, readOnly: true }
            - { name: tmp, mountPath: /tmp } # SQLite unpacks its library there.
      volumes:
        - { name: data, emptyDir: {} }
        - { name: backup, secret: { secretName: album-backup, defaultMode: 288 } } # Mode 0440.
        - { name: tmp, emptyDir: {} }
