# Alert rules for Prometheus. docs/operating/operations.md#health-and-metrics says how to load them.
# They take the label job for the cluster, and instance for the node. Only Micrometer has kepler_calls_seconds.
groups:
  - name: kepler-health
    rules:
      - alert: KeplerNodeDown
        expr: up == 0 and on (job) max_over_time(kepler_cluster_status_up[1d])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Read the log of the node, and run 'kepler status' against another one. A node without a majority cannot check the key of Prometheus."
      - alert: KeplerClusterGone
        expr: max by (job) (max_over_time(kepler_cluster_status_up[1d])) unless max by (job) (kepler_cluster_status_up)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} has metrics"
          description: "Check that the pods run, and that Prometheus finds them and has a valid access key."
      - alert: KeplerNodeNotReady
        expr: kepler_ready == 0 or kepler_cluster_status_up == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot serve calls"
          description: "Run 'kepler status' against this node. Its first line has the reason, and docs/reference/messages.md the remedy."
      - alert: KeplerWritesRefused
        expr: kepler_writable_share < 1 and kepler_ready == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} can write only {{ $value | humanizePercentage }} of the files"
          description: "Owners are down or full. Run 'kepler status', and start these nodes or give them room."
      - alert: KeplerEncryptionKeys
        expr: kepler_encryption_key_problem == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a problem with its encryption keys"
          description: "Run 'kepler status' against this node. Give every node the same keys, and destroy none."
      - alert: KeplerNodeSlow
        expr: kepler_gossip_local_health > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Answers reach {{ $labels.instance }} too late"
          description: "Check its processor limit, its garbage collector and its network. Across regions, set NETWORK=wan."
      - alert: KeplerWrongSecret
        expr: rate(kepler_gossip_dropped_total{reason="bad_seal"}[10m]) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets gossip with another secret"
          description: "Its log names the sender. Give that node the secret of the cluster, or remove it from the seeds. See 'kepler keys --help'."
      - alert: KeplerJobFailing
        expr: increase(kepler_job_failures_total[4h]) >= 3 and time() - kepler_job_last_success_timestamp_seconds > 5400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The background job {{ $labels.work }} keeps failing on {{ $labels.instance }}"
          description: "The log of the node has the reason, and 'kepler repair' shows whether other nodes fail too. The job keeps trying."
      - alert: KeplerCertificateExpires
        expr: kepler_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the {{ $labels.port }} port of {{ $labels.instance }} ends within two weeks"
          description: "Replace its files. The node reads them again without a restart."
  - name: kepler-redundancy
    rules:
      - alert: KeplerMemberDead
        expr: max by (job) (kepler_members{state=~"dead|left"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A member of {{ $labels.job }} is down"
          description: "'kepler status' names it. Start it, or replace it. See docs/operating/failures.md."
      - alert: KeplerNotRedundant
        expr: min by (job) (kepler_redundant) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} cannot lose another node"
          description: "Stop no node. 'kepler status' says what is missing. Remove this rule if you keep fewer than three copies."
      - alert: KeplerDataMissing
        expr: max by (job) (kepler_repair_missing_files) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some files in {{ $labels.job }} cannot be read, because no node has their data"
          description: "Run 'kepler repair missing' before you wipe any disk. It lists the files, and says how to restore them. See docs/operating/failures.md#missing-data."
      - alert: KeplerCopiesMissing
        expr: kepler_repair_under_replicated_chunks > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Chunks of {{ $labels.instance }} lack a copy"
          description: "Run 'kepler repair status'. Start the nodes that are down, resume paused jobs, or raise the limit with 'kepler repair throttle'."
      - alert: KeplerOwnershipStuck
        expr: min by (job) (kepler_view_settled) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Ownership in {{ $labels.job }} has been moving for an hour"
          description: "A new owner is probably down. 'kepler status' names what the change waits for."
  - name: kepler-disks
    rules:
      - alert: KeplerDiskFillsUp
        expr: |
          kepler_disk_free_bytes / kepler_disk_size_bytes < 0.15
            and predict_linear(kepler_disk_free_bytes[6h], 4 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four days"
          description: "Enlarge the volume, add a node, or delete files. 'kepler buckets' shows what takes the room."
      - alert: KeplerDiskNearlyFull
        expr: kepler_disk_free_bytes / kepler_disk_size_bytes < 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          description: "The node will soon refuse new files. Enlarge the volume, add a node, or delete files. See docs/operating/failures.md#disk-full."
      - alert: KeplerDiskDamaged
        expr: delta(kepler_repair_damaged_rows[1h]) > 0 or kepler_repair_found{work="scrub"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged data"
          description: "The node repairs it from other copies. Read its log, check the disk, and replace it if the damage goes on. See docs/operating/failures.md#scrub."
  - name: kepler-calls
    rules:
      - alert: KeplerHttpErrors
        expr: |
          sum by (job, instance) (rate(kepler_http_requests_total{route=~"/v1/.*",status=~"5.."}[5m]))
            / sum by (job, instance) (rate(kepler_http_requests_total{route=~"/v1/.*"}[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "More than 5% of the HTTP requests to {{ $labels.instance }} fail"
          description: "Run 'kepler status'. 503 and 504 mean that too few nodes answer, and 507 that disks are full. The log of the node explains a 500."
      - alert: KeplerS3Errors
        expr: |
          sum by (job, instance) (rate(kepler_s3_requests_total{status=~"5..",status!="501"}[5m]))
            / sum by (job, instance) (rate(kepler_s3_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "More than 5% of the S3 requests to {{ $labels.instance }} fail"
          description: "Run 'kepler status'. 503 means that too few nodes answer, and 507 that disks are full. The log of the node explains a 500."
      - alert: KeplerCallErrors
        expr: |
          sum by (job, instance) (rate(kepler_calls_seconds_count{outcome=~"unavailable|indeterminate|corrupt_file"}[5m]))
            / sum by (job, instance) (rate(kepler_calls_seconds_count[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "More than 5% of the calls of the application on {{ $labels.instance }} fail"
          description: "Run 'kepler status', and read the exceptions in the log of the application."
      - alert: KeplerSlowCalls
        expr: |
          sum by (job, instance) (rate(kepler_http_request_seconds_total{route="/v1/files/{bucket}/{key}",method=~"HEAD|DELETE"}[5m]))
            / sum by (job, instance) (rate(kepler_http_requests_total{route="/v1/files/{bucket}/{key}",method=~"HEAD|DELETE"}[5m])) > 0.5
          or sum by (job, instance) (rate(kepler_s3_request_seconds_total{operation=~"HeadObject|DeleteObject"}[5m]))
            / sum by (job, instance) (rate(kepler_s3_requests_total{operation=~"HeadObject|DeleteObject"}[5m])) > 0.5
          or sum by (job, instance) (rate(kepler_calls_seconds_sum{call=~"get|delete"}[5m]))
            / sum by (job, instance) (rate(kepler_calls_seconds_count{call=~"get|delete"}[5m])) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Calls without content take {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: "A disk or the network is slow. Compare the round trips in 'kepler status', and lower the limit with 'kepler repair throttle' while copies are made."
  - name: kepler-updates
    rules:
      - alert: KeplerUpdateUnfinished
        expr: count by (job) (count by (job, release) (kepler_newest_level)) > 1
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "The nodes of {{ $labels.job }} run different releases"
          description: "'kepler upgrade status' names them. Finish the update, or go back."
      - alert: KeplerFormatLevelBehind
        expr: |
          min by (job) (kepler_newest_level) > max by (job) (kepler_format_level > 0)
            and max by (job) (kepler_format_level_held) == 0
        for: 2d
        labels: { severity: info }
        annotations:
          summary: "The format level of {{ $labels.job }} has not risen"
          description: "Some features wait for it. 'kepler upgrade status' names the obstacle, and 'kepler upgrade finish' raises the level."
  - name: kepler-followers
    rules:
      - alert: KeplerFollowerBehind
        expr: min by (job, bucket, target) (kepler_follower_lag_seconds) > 300 < +Inf
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.target }} is {{ $value | humanizeDuration }} behind {{ $labels.bucket }}"
          description: "Newer files have no backup or no event yet. 'kepler status' has the reason. Check the target and its bandwidth, and resume a paused mirror."
      - alert: KeplerFirstCopyUnfinished
        expr: min by (job, bucket, target) (kepler_follower_lag_seconds) == +Inf
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.target }} has not got all files of {{ $labels.bucket }} within a day"
          description: "The backup is incomplete. 'kepler mirror list' shows its state. Raise the bandwidth of the target, or wait."
      - alert: KeplerFollowerStalled
        expr: min by (job, bucket, target) (kepler_follower_stalled) == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Nothing of {{ $labels.bucket }} reaches {{ $labels.target }}"
          description: "The target is down, no node has it in its TARGETS_FILE, or the follower waits for you. 'kepler status' says which."
      - alert: KeplerKeysRefused
        expr: max by (job, bucket, target) (kepler_follower_failed_keys) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.target }} refuses {{ $value }} keys of {{ $labels.bucket }}"
          description: "'kepler status' has the reason. Mend it at the target, and the follower repeats the keys within an hour."
  - name: kepler-quotas
    rules:
      - alert: KeplerQuotaNearlyReached
        expr: |
          max by (job, bucket) (kepler_bucket_bytes / kepler_bucket_quota_bytes) > 0.9
            or max by (job, bucket) (kepler_bucket_files / kepler_bucket_quota_files) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.bucket }} has used {{ $value | humanizePercentage }} of its quota"
          description: "Delete files, older versions or open uploads, or raise the quota with 'kepler buckets --set-quota'."
      - alert: KeplerQuotaRefusesWrites
        expr: sum by (job) (rate(kepler_quota_refusals_total[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} refuses writes for a quota"
          description: "'kepler buckets' shows which bucket is full. Delete files, or raise its quota."
