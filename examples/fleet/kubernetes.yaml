# First set the storageClassName of flags-backups below. The pods are pending until that claim is bound.
# kubectl create secret generic flags --from-literal=secret=$(openssl rand -hex 32)
# kubectl apply --filename kubernetes.yaml
# Then pin the ID from "an instance of ensemble ID" in the log, so that new pods cannot found a second ensemble while the
# old ones wait for their volumes. Delete this map to restore a backup.
# kubectl create configmap flags --from-literal=ensembleId=ID
# After scaling to 0, return to the earlier number of replicas first, because any of their volumes can have a vote.
apiVersion: v1
kind: Service
metadata:
  name: flags-instances
spec:
  clusterIP: None
  publishNotReadyAddresses: true # an instance becomes ready only after it has found the others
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
  maxUnavailable: 1 # limits drains; not rolling updates, scaling, deletions or evictions under node pressure
  selector:
    matchLabels: { app: flags }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: flags-backups # all pods share it, and it must outlive their own volumes
spec:
  accessModes: [ReadWriteMany]
  # User 1000 must be able to write to it, and all pods must see a write within 5 s. For NFS, give the class
  # `mountOptions: [actimeo=1]`. See docs/operations/backups.md#mount-a-shared-directory.
  storageClassName: shared
  resources:
    requests: { storage: 5Gi } # for 24 backups
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: flags
spec:
  serviceName: flags-instances
  replicas: 5 # two spares, because the pod of an unreachable node is not replaced until that node is deleted
  podManagementPolicy: Parallel # the first pod cannot become ready alone; a scale-down ends its pods all at once
  minReadySeconds: 5 # a rolling update continues only when the new instance can take a vote
  selector:
    matchLabels: { app: flags }
  template:
    metadata:
      labels: { app: flags }
    spec:
      terminationGracePeriodSeconds: 45 # more than preStop, the 3 s for requests and the longest shutdown()
      enableServiceLinks: false # their variables, such as METRICS_PORT for a service `metrics`, would override ours
      securityContext: # with that of the container, it meets the Pod Security Standard "restricted"
        runAsNonRoot: true
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: flags }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: flags }
      containers:
        - name: flags
          image: flags:1 # built from the Dockerfile
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            readOnlyRootFilesystem: true
          ports:
            - { name: http, containerPort: 8080 }
            - { name: metrics, containerPort: 7000 }
            - { name: discovery, containerPort: 2880 }
            - { name: quorum, containerPort: 2881 }
            - { name: election, containerPort: 2882 }
          env:
            - { name: DISCOVER, value: flags-instances }
            - { name: BACKUP_DIR, value: /backups }
            - name: ZONE # empty unless the cluster copies this label from the node to the pod
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: SECRET
              valueFrom:
                secretKeyRef: { name: flags, key: secret }
            - name: ENSEMBLE_ID
              valueFrom:
                configMapKeyRef: { name: flags, key: ensembleId, optional: true }
          resources: # under memory pressure, pods that exceed their requests are evicted first, perhaps without SIGTERM
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi } # the memory budget follows from it
          lifecycle:
            preStop: # requests still arrive until every proxy has learnt that the pod terminates
              exec: { command: [sleep, "5"] }
          startupProbe: # the service listens a moment after its node is ready, and can wait long for a quorum
            tcpSocket: { port: http }
            periodSeconds: 1
            failureThreshold: 86400
          readinessProbe:
            httpGet: { path: /readyz, port: 7000 }
            periodSeconds: 2
            failureThreshold: 3 # outlasts an election, during which no instance is ready
          livenessProbe: # restarts an instance whose application hangs, but not one that lacks a quorum
            httpGet: { path: /livez, port: 7000 }
            periodSeconds: 10
            timeoutSeconds: 10 # a busy application answers late
            failureThreshold: 6
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: flags-backups }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
