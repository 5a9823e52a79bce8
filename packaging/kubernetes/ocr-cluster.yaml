# A cluster of nodes with a disk each: kubectl apply -f packaging/kubernetes/ocr-cluster.yaml
#
# Before: ocr-node keygen cluster.key && kubectl create secret generic ocr-cluster-key --from-file=cluster.key
# docs/operating/containers.md has how work gets in and out.
apiVersion: v1
kind: Service
metadata:
  name: ocr-cluster
spec:
  clusterIP: None
  # Nodes find each other by this name while they start.
  publishNotReadyAddresses: true
  selector: {app: ocr-cluster}
  ports:
    - {name: nodes, port: 7400, protocol: TCP}
    - {name: gossip, port: 7400, protocol: UDP}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ocr-cluster
data:
  cluster.conf: |
    [cluster]
    seeds = ["ocr-cluster:7400"]
    key = "/run/ocr-cluster/cluster.key"

    [listen]
    address = "0.0.0.0:7400"

    [work]
    # For SIGTERM, where the drain of preStop was refused.
    stop_deadline = "150s"
---
# Machine maintenance evicts one pod at a time, so each has the others to hand over to.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ocr-cluster
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ocr-cluster}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ocr-cluster
spec:
  serviceName: ocr-cluster
  replicas: 4
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: ocr-cluster}
  template:
    metadata:
      labels: {app: ocr-cluster}
    spec:
      # Longer than the drain below.
      terminationGracePeriodSeconds: 180
      # At most one pod per machine, so that no machine holds two replicas of a shard. Use larger pods, not more of them.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: ocr-cluster}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: ocr-cluster}
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        # Else every start goes through all files of the disk and opens them to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # The service's name gets a new pod's address only after some seconds. When it has this one, it has all earlier ones.
        - name: wait-for-name
          image: &image CHANGE-ME/ocr-cluster:CHANGE-ME
          command: [sh, -c, 'until getent ahosts ocr-cluster | grep -q "^$POD_IP "; do sleep 1; done']
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          resources:
            limits: {cpu: 100m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
      containers:
        - name: node
          image: *image
          args: [start, --zone, $(ZONE)]
          env:
            # Kubernetes 1.35 and later copy this label from the machine. If it is empty, the node asks its cloud.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          # The node runs one worker per core and divides the memory limit among them, because Kubernetes kills the whole
          # container when it runs out. The request equals the limit so that a machine under memory pressure evicts others first.
          resources:
            requests: {cpu: "4", memory: 6Gi}
            limits: {cpu: "4", memory: 6Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          ports:
            - {containerPort: 7400, protocol: TCP}
            - {containerPort: 7400, protocol: UDP}
          # A pod is ready when its node answers. It has an hour to check its ledger.
          startupProbe:
            exec:
              command: [sh, -c, "ocr-node status || [ $? = 2 ]"]
            periodSeconds: 5
            timeoutSeconds: 30
            failureThreshold: 720
          lifecycle:
            preStop:
              exec:
                # Refused where too few nodes would be left for the copies: SIGTERM, which follows, is not.
                command: [ocr-node, drain, --deadline, 150s, --reason, "the pod ends"]
          volumeMounts:
            - {name: data, mountPath: /var/lib/ocr}
            - {name: configuration, mountPath: /etc/ocr-cluster}
            - {name: key, mountPath: /run/ocr-cluster}
      volumes:
        - name: configuration
          configMap: {name: ocr-cluster}
        - name: key
          secret: {secretName: ocr-cluster-key, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
