# Alerts on a Kafka cluster, for Prometheus, by the series of docs/reference/metrics.md. They are tried on
# klamm: each fires for its fault. A cluster whose brokers are watched by the JMX exporter with the
# rules of Strimzi's examples, and whose groups are watched by kafka_exporter, has the same series.
groups:
  - name: kafka
    rules:
      - alert: KafkaOfflinePartitions
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader: nobody can read or write them"

      - alert: KafkaUnderMinIsr
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have fewer replicas in sync than min.insync.replicas: acks=all is refused"

      # Those that are under their min ISR have the alert above.
      - alert: KafkaUnderReplicated
        expr: >
          sum(kafka_server_replicamanager_underreplicatedpartitions)
          - sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions lack replicas in sync"

      - alert: KafkaNoController
        expr: absent(kafka_controller_kafkacontroller_activecontrollercount == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "no controller is active: no topic can change, and no leader be elected"

      # Behind for ten minutes, and further behind than ten minutes ago.
      - alert: KafkaLagGrows
        expr: >
          min_over_time(kafka_consumergroup_lag_sum[10m]) > 0
          and delta(kafka_consumergroup_lag_sum[10m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "group {{ $labels.consumergroup }} falls behind on {{ $labels.topic }}"

      - alert: KafkaLogDirectoryFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} log directories of {{ $labels.instance }} are offline: a disk is full or broken"

      - alert: KafkaUncleanElection
        expr: max(increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "a replica that was not in sync became leader: records are lost"
