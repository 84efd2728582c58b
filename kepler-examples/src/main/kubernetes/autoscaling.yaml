# The photo album, with three pods that own the data, and any number of pods that own none.
# docs/operating/deploying.md has the steps.
apiVersion: v1
kind: Service
metadata:
  name: album
spec:
  selector: { serves: album } # Both kinds of pods.
  ports: [ { name: http, port: 80, targetPort: http } ]
---
# One name with the addresses of all owners. The nodes must find each other before they are ready.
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
# The owners. Do not point an autoscaler at them.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: album
spec:
  replicas: 3
  serviceName: album-nodes
  podManagementPolicy: Parallel # No pod is ready without a majority of the others.
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: album } }
  template:
    metadata:
      labels: { app: album, serves: album }
    spec:
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false # A Service named kepler would set KEPLER_PORT, which Spring takes for a property.
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # Otherwise every start waits for a walk over all files.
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
            - { name: KEPLER_DISKS, value: lasting }
            - { name: KEPLER_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: album, key: cluster-secret } } }
            - { name: KEPLER_DATA_DIRECTORY, value: /data/kepler }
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
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 1Gi }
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
    - metadata:
        name: data
      spec:
        accessModes: [ ReadWriteOnce ]
        resources: { requests: { storage: 10Gi } }
---
# These pods serve every call and store nothing, so any number of them can stop at once.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: album-web
spec: # It has no replicas, so that "kubectl apply" does not overrule the autoscaler.
  selector: { matchLabels: { app: album-web } }
  template:
    metadata:
      labels: { app: album-web, serves: album }
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false # A Service named kepler would set KEPLER_PORT, which Spring takes for a property.
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: album
          image: album:1
          env:
            - { name: KEPLER_LABEL, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: KEPLER_ADVERTISE_HOST, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: KEPLER_BIND_HOST, value: 0.0.0.0 }
            - { name: KEPLER_SEEDS, value: "album-nodes:4000" }
            - { name: KEPLER_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: album, key: cluster-secret } } }
            - { name: KEPLER_OWNS_DATA, value: "false" }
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
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ ALL ] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp } # The web server keeps uploads there.
      volumes:
        - { name: tmp, emptyDir: {} }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: album-web
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: album-web }
  minReplicas: 1
  maxReplicas: 9
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 80 } }
