# Alerts on the metrics of docs/reference/http.md#metrics. Every node tells the figures of the whole cluster: hence max, not sum.
groups:
  - name: ocr-cluster
    rules:
      # The other rules need a node that answers. A fleet that finished its work and left service discovery is not an outage.
      - alert: OCRClusterDown
        expr: >-
          (
            last_over_time(max by (job) (ocr_cluster_jobs{outcome="pending"})[1d:1m]) > 0
            or on (job) (max by (job) (up) and on (job) last_over_time(ocr_members[1d]))
          )
          unless on (job) max_over_time(up[5m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "No node has answered for 5 minutes"
          description: "Start the nodes again. If their disks are gone, repeat the `node submit` command to resume from the sink."
      - alert: OCRJobsMissing
        expr: max by (job) (ocr_cluster_missing_jobs) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} accepted jobs are on no node"
          description: "`node status` names the batches and the command that restores their jobs."
      - alert: OCRNothingDone
        expr: >-
          max by (job) (min_over_time(ocr_cluster_jobs{outcome="pending"}[5m])) > 0
          and on (job) sum by (job) (rate(ocr_jobs_ended_total[5m])) == 0
        for: 5m # on top of the 5 that the figures look back
        labels: { severity: critical }
        annotations:
          summary: "Work waits, and nothing was done for 10 minutes"
          description: "`node status` begins with what is in the way, and what to do about it."
      - alert: OCRDiskFullWithinADay
        expr: >-
          predict_linear(ocr_disk_free_bytes[6h], 86400) < 0
          and ocr_disk_free_bytes < 0.3 * ocr_disk_size_bytes
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
          description: "A node whose disk is full hands its work to others. Free space there, or drain it."
      - alert: OCRLedgerNotWritable
        expr: ocr_ledger_writable == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its ledger"
          description: "Free space there: the node goes on by itself."
      - alert: OCRNodeUnhealthy
        expr: max by (job, node, symptom) (ocr_member_unhealthy{symptom!="unwritable-ledger"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} cannot serve: {{ $labels.symptom }}"
          description: >-
            Other nodes do its work. For broken-links, check TCP firewall rules, its advertised address and the MTU;
            for stalled-ledger, its disk; for unusable-model, the file that `node status` names; for failing-jobs,
            its limits and permissions; otherwise run `node doctor` there.
      - alert: OCRNodeDead
        expr: max by (job) (ocr_members{state="dead"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} nodes are dead"
          description: "Others do their work. `node status` names them, and says whether their machines may go."
      - alert: OCRFailures
        expr: >-
          sum by (job) (increase(ocr_jobs_ended_total{outcome="failed"}[1h]))
          > 0.05 * sum by (job) (increase(ocr_jobs_ended_total[1h]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 5 % of the jobs of the last hour have failed"
          description: "`node jobs --outcome failed` and the overview of the web page say why."
