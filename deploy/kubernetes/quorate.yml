# Three members, each with a volume of its own.
#   kubectl apply -f deploy/kubernetes
# Clients connect to the service `quorate`, port 2379.

apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels: { app.kubernetes.io/name: quorate }
spec:
  selector: { app.kubernetes.io/name: quorate }
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# The members' names. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: quorate-members
  labels: { app.kubernetes.io/name: quorate }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: quorate }
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
---
# Nodes are drained one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  labels: { app.kubernetes.io/name: quorate }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: quorate }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels: { app.kubernetes.io/name: quorate }
spec:
  serviceName: quorate-members
  replicas: 3
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: quorate }
  template:
    metadata:
      labels: { app.kubernetes.io/name: quorate }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2379"
    spec:
      # preStop takes 5 seconds of it, the member at most 15.
      terminationGracePeriodSeconds: 30
      # The service would add variables such as QUORATE_PORT, which look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: quorate }
      containers:
        - name: quorate
          image: quorate
          # Variables, not flags: the image sets some of them, and a setting may come from one place only.
          env:
            - name: QUORATE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: QUORATE_DATA_DIR, value: /data/member }
            - { name: QUORATE_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379" }
            - { name: QUORATE_ADVERTISE_CLIENT_URLS, value: "http://$(QUORATE_NAME).quorate-members:2379" }
            - { name: QUORATE_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380" }
            - { name: QUORATE_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(QUORATE_NAME).quorate-members:2380" }
            - name: QUORATE_INITIAL_CLUSTER
              value: "quorate-0=http://quorate-0.quorate-members:2380,\
                quorate-1=http://quorate-1.quorate-members:2380,\
                quorate-2=http://quorate-2.quorate-members:2380"
            - { name: QUORATE_INITIAL_CLUSTER_TOKEN, value: quorate }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          startupProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 5
            # A large log is read at the start: up to ten minutes.
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 3
            timeoutSeconds: 3
          lifecycle:
            # Until no new connections are sent here. Then SIGTERM hands leadership over.
            preStop: { exec: { command: [sleep, "5"] } }
          # The cache (256 MiB), the process, and room for loads.
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
