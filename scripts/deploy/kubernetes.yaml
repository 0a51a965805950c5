# Generated from scripts/deploy/helm/sluice by scripts/generate/kubernetes.ts (bdc2f603b009).
#
# Three nodes, each broker and controller, behind the name "sluice": kubectl apply -f scripts/deploy/kubernetes.yaml
# Build the image as sluice:0.3.0 and load it into the cluster, or push it to your registry and name that below.
# Clients connect to sluice.NAMESPACE.svc:9092.
#
# For more brokers raise "replicas": only the first three are controllers. Before you LOWER it, take out each pod
# that will go, or its partitions lose replicas and may refuse records. From five to three:
#     kubectl exec sluice-0 -- sluice cluster remove 4
#     kubectl exec sluice-0 -- sluice cluster remove 3
# Afterwards delete their volume claims, so that later pods with these numbers are new nodes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sluice
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: sluice }
---
apiVersion: v1
kind: Service
metadata:
  name: sluice
  labels: { app: sluice }
spec:
  clusterIP: None
  # The controllers have to find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: sluice }
  ports:
    - { name: kafka, port: 9092 }
    - { name: controller, port: 9093 }
    - { name: http, port: 8080 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sluice
spec:
  serviceName: sluice
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: sluice }
  template:
    metadata:
      labels: { app: sluice }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      volumes:
        - { name: tmp, emptyDir: {} }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: sluice }
      containers:
        - name: sluice
          image: sluice:0.3.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: data, mountPath: /data }
          # A pod's number is its node id.
          command: ["sh", "-c"]
          args:
            - exec sluice broker --node-id "${HOSTNAME##*-}" --advertise "$HOSTNAME.sluice.$NAMESPACE.svc:9092"
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SLUICE_LISTENERS
              value: PLAINTEXT://:9092
            - name: SLUICE_CONTROLLER_LISTEN
              value: ":9093"
            - name: SLUICE_CONTROLLER_QUORUM_VOTERS
              value: 0@sluice-0.sluice:9093,1@sluice-1.sluice:9093,2@sluice-2.sluice:9093
            - name: SLUICE_LOG_DIRS
              value: /data/logs
            - name: SLUICE_DEFAULT_REPLICATION_FACTOR
              value: "3"
            - name: SLUICE_MIN_INSYNC_REPLICAS
              value: "2"
            - name: SLUICE_HTTP_LISTEN
              value: ":8080"
            # Probes and Prometheus come from outside the pod; keep others away with a NetworkPolicy.
            - name: SLUICE_HTTP_ALLOW_REMOTE
              value: "true"
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 1
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /health/ready, port: http }
            periodSeconds: 3
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
