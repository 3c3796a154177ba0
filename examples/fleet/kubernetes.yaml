# kubectl create secret generic flags --from-literal=secret=$(openssl rand -hex 32)
# kubectl apply --filename kubernetes.yaml
# Checked: a Kubernetes API server accepts it with strict validation. No pod has been run.
apiVersion: v1
kind: Service
metadata:
  name: flags-copies
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a copy becomes ready only after it has found the others
  selector: { app: flags }
  ports: [{ name: discovery, port: 2880 }]
---
apiVersion: v1
kind: Service
metadata:
  name: flags
spec:
  selector: { app: flags }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: flags
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: flags }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: flags
spec:
  serviceName: flags-copies
  replicas: 5
  podManagementPolicy: Parallel # the first pod cannot become ready alone
  selector:
    matchLabels: { app: flags }
  template:
    metadata:
      labels: { app: flags }
    spec:
      securityContext: { runAsNonRoot: true, fsGroup: 1000 }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: flags }
      containers:
        - name: flags
          image: flags:1 # built from the Dockerfile
          env:
            - { name: DISCOVER, value: flags-copies }
            - name: SECRET
              valueFrom:
                secretKeyRef: { name: flags, key: secret }
          readinessProbe: # no liveness probe on this path: restarting a copy does not bring a quorum back
            httpGet: { path: /health, port: 8080 }
            periodSeconds: 2
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
