# Three members, each with a volume of its own.
#   deploy/kubernetes/certificates.sh NAMESPACE
#   kubectl apply --namespace=NAMESPACE -f deploy/kubernetes
# Clients connect to the service `quorate`, port 2379, with a certificate.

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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
  labels: { app.kubernetes.io/name: quorate }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: quorate }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: quorate }
    # Pods of this namespace, and of those with the label.
    - ports: [{ port: client }]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: { quorate-client: "true" }
    - ports: [{ port: metrics }]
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
        prometheus.io/port: "2381"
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
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: DOMAIN, value: "quorate-members.$(NAMESPACE).svc" }
            - { name: QUORATE_DATA_DIR, value: /data/member }
            - { name: QUORATE_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379" }
            - { name: QUORATE_ADVERTISE_CLIENT_URLS, value: "https://$(QUORATE_NAME).$(DOMAIN):2379" }
            - { name: QUORATE_LISTEN_PEER_URLS, value: "https://0.0.0.0:2380" }
            - { name: QUORATE_INITIAL_ADVERTISE_PEER_URLS, value: "https://$(QUORATE_NAME).$(DOMAIN):2380" }
            - { name: QUORATE_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            - name: QUORATE_INITIAL_CLUSTER
              value: "quorate-0=https://quorate-0.$(DOMAIN):2380,\
                quorate-1=https://quorate-1.$(DOMAIN):2380,\
                quorate-2=https://quorate-2.$(DOMAIN):2380"
            - { name: QUORATE_INITIAL_CLUSTER_TOKEN, value: quorate }
            - { name: QUORATE_CERT_FILE, value: /certs/member.crt }
            - { name: QUORATE_KEY_FILE, value: /certs/member.key }
            - { name: QUORATE_CLIENT_CERT_AUTH, value: "true" }
            - { name: QUORATE_TRUSTED_CA_FILE, value: /certs/clients-ca.crt }
            - { name: QUORATE_PEER_CERT_FILE, value: /certs/member.crt }
            - { name: QUORATE_PEER_KEY_FILE, value: /certs/member.key }
            - { name: QUORATE_PEER_CLIENT_CERT_AUTH, value: "true" }
            - { name: QUORATE_PEER_TRUSTED_CA_FILE, value: /certs/members-ca.crt }
            # That authority signs members alone, and DNS learns of a pod's new address late.
            - { name: QUORATE_PEER_SKIP_CLIENT_SAN_VERIFICATION, value: "true" }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            # A large log is read at the start: up to ten minutes.
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 3
            timeoutSeconds: 3
          lifecycle:
            # Until no new connections are sent here. Then SIGTERM hands leadership over.
            preStop: { exec: { command: [sleep, "5"] } }
          # The cache (256 MiB), the process under load (768 MiB), the largest Redis command (1 GiB),
          # and connections.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 3Gi }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: certificates, mountPath: /certs, readOnly: true }
      volumes:
        - name: certificates
          # Readable by the group alone: 0440.
          secret: { secretName: quorate-certificates, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        # Both quotas (2 and 8 GiB) in files of up to 27 GiB, a backup of up to 18 GiB, and the log.
        resources:
          requests: { storage: 50Gi }
