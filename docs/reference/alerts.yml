# Prometheus alert rules for a Kafka cluster, using the series in docs/reference/metrics.md. Each rule
# is tested by injecting its fault into klamm. An Apache Kafka cluster exposes the same series if it
# runs the JMX exporter with Strimzi's example rules, and kafka_exporter for consumer groups.
groups:
  - name: kafka
    rules:
      - alert: KafkaOfflinePartitions
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader and cannot be read or written"

      - alert: KafkaUnderMinIsr
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have fewer in-sync replicas than min.insync.replicas: acks=all writes are rejected"

      # Excludes partitions under their min ISR, which KafkaUnderMinIsr covers.
      - alert: KafkaUnderReplicated
        expr: >
          sum(kafka_server_replicamanager_underreplicatedpartitions)
          - sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions are under-replicated"

      - alert: KafkaNoController
        expr: absent(kafka_controller_kafkacontroller_activecontrollercount == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No active controller: topic changes and leader elections are blocked"

      # The lag has been above zero for ten minutes, and has grown in that time.
      - alert: KafkaLagGrows
        expr: >
          min_over_time(kafka_consumergroup_lag_sum[10m]) > 0
          and delta(kafka_consumergroup_lag_sum[10m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Lag of consumer group {{ $labels.consumergroup }} on {{ $labels.topic }} is growing"

      - alert: KafkaLogDirectoryFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} log directories on {{ $labels.instance }} are offline: a disk is full or has failed"

      - alert: KafkaUncleanElection
        expr: max(increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "An out-of-sync replica was elected leader: records may have been lost"
