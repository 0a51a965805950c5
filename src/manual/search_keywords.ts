/** The manual's subject index: search terms that a section covers, but that its heading lacks or shares with others. */

/** Comma-separated phrases by `PAGE#ANCHOR`. A whole phrase counts more than its single words. */
export const KEYWORDS: Readonly<Record<string, string>> = {
  "admin-methods#admin-methods": "admin methods",
  "backup#backup-and-restore": "backup, snapshot",
  "backup#disaster-recovery-with-a-standby-cluster": "DR, RPO, RTO",
  "backup#export-and-import-topics": "export topic, export topic to a file, dump topic",
  "buckets#supported-services": "MinIO, GCS, Azure",
  "client-guides#admin-client": "admin, admin API, kafka.admin",
  "client-guides#graceful-shutdown": "SIGTERM, close worker, worker.close, disconnect, shutdown",
  "client-guides#job-ids-and-deduplication":
    "jobId, dedupe, dedup, debounce, unique job, duplicate job, idempotency key, idempotent job",
  "client-guides#job-priorities-concurrency-and-rate-limits":
    "limiter, rate limit, throttle jobs, parallel, worker concurrency, priority queue",
  "client-guides#job-progress-return-values-and-flows":
    "FlowProducer, parent, child jobs, job dependencies, chain, workflow, updateProgress, " +
    "waitUntilFinished, job result, request reply",
  "client-guides#listen-to-events":
    "events, QueueEvents, job events, worker events, completed event, instrumentation, event listener",
  "client-guides#retry-failed-jobs-with-backoff":
    "retry, attempts, max attempts, backoff, exponential backoff, UnrecoverableError",
  "clients#java": "connect Java, from Java, Java client",
  "clients#python": "connect Python, from Python, Python client",
  "cluster-file#declarative-configuration-with-a-cluster-file": "GitOps, Terraform, infrastructure as code",
  "clustering#add-a-broker-and-rebalance-partitions":
    "scale out, expand cluster, add node, partition rebalance",
  "clustering#automatic-rebalancing-instead-of-cruise-control": "self-balancing, skew, hot partition",
  "clustering#create-a-cluster": "high availability, HA, cluster setup, multi-node, broker.id, node.id",
  "clustering#decommission-a-broker": "remove broker, remove node, drain broker, scale down, shrink cluster",
  "clustering#failover-and-firewall-ports": "leader dies, broker dies, leader fails, failover time, " +
    "ports, network partition",
  "clustering#preferred-leader-election": "leader election, leader imbalance, leader skew",
  "clustering#rack-awareness":
    "availability zone, multi-AZ, follower fetching, fetch from follower, stretch cluster",
  "clustering#reassign-partitions-or-change-the-replication-factor":
    "reassignment, partition reassignment, move partition, replication throttle, throttle replication, " +
    "kafka-reassign-partitions",
  "clustering#the-controller-quorum-kraft": "controller, quorum, metadata quorum, Raft, split brain",
  "clustering#the-default-replication-factor": "min.insync.replicas, min ISR",
  "concepts#groups-and-queues": "fan-out, pub/sub, broadcast",
  "concepts#replicas-and-acknowledgements": "acks, acks=all, ISR, in-sync replicas, replication",
  "configs#configs": "config reference, configuration reference, all configs",
  "console#the-dashboard-web-ui":
    "dashboard, Bull Board, GUI, Kafka UI, admin UI, AKHQ, Kafdrop, Control Center",
  "consumer-groups#check-consumer-lag":
    "lag, consumer group lag, describe group, describe consumer group, consumer stuck, slow consumer",
  "consumer-groups#consumer-group-rebalancing":
    "rebalance, consumer rebalance, static membership, cooperative, sticky assignor, assignment strategy",
  "consumer-groups#consumer-groups": "consumer group, groupId, KIP-848",
  "consumer-groups#offset-retention-and-deleting-a-group":
    "offsets expire, offset expiration, __consumer_offsets, delete consumer group",
  "consumer-groups#reset-offsets-to-replay-or-skip-records":
    "seek group, group earliest, group latest, offset reset, reset consumer, reset consumer group, rewind, reprocess, replay",
  "damage#data-corruption-and-missing-records": "corrupt, corrupt segment, CRC, checksum",
  "exactly-once#open-and-hanging-transactions": "read_committed, isolation level",
  "exactly-once#transactions-and-exactly-once-semantics": "EOS, transactions, transactional producer",
  "faq#can-i-schedule-cron-or-repeatable-jobs": "recurring, periodic, repeat, job scheduler",
  "faq#can-i-use-kafka-connect-and-debezium": "connector, CDC",
  "faq#does-it-need-zookeeper-or-a-jvm": "ZooKeeper, ZooKeeper migration",
  "faq#does-it-work-with-nestjs-express-or-serverless-functions": "Lambda, Next.js, Fastify",
  "faq#is-message-ordering-guaranteed": "FIFO, ordering",
  "faq#what-is-the-maximum-message-size":
    "message.max.bytes, max.message.bytes, large message, too large, payload size, RecordTooLargeException",
  "faq#which-kafka-features-are-missing": "Kerberos, GSSAPI, LDAP, unsupported, limitations, plugin",
  "faq#why-do-i-get-duplicate-messages": "at-least-once, delivery guarantees",
  "installation#add-the-libraries-to-a-project": "npm install, install client",
  "installation#installation": "install, download",
  "managing-topics#add-partitions": "increase partitions, partition count, reduce partitions",
  "managing-topics#compression": "compression, gzip, snappy, lz4, zstd",
  "managing-topics#create-a-topic": "auto create, topic creation",
  "managing-topics#list-and-describe-topics": "topic size, big topic",
  "managing-topics#purge-a-topic": "delete records, delete messages, truncate topic, empty topic",
  "managing-topics#recover-a-topic-that-was-deleted-by-mistake":
    "undelete, restore topic, topic by mistake, accidentally deleted",
  "metrics#metrics": "metrics reference, metric names",
  "migrating#migrating-from-apache-kafka": "migrate, migrate from Kafka",
  "migrating#tested-software": "client compatibility, Kafka compatibility, supported clients, Kafka version",
  "mirroring#mirroring-another-cluster":
    "mirror, MirrorMaker, MirrorMaker2, MM2, cluster linking, geo-replication, cross-cluster, " +
    "multi-region, multi-datacenter, active-active",
  "monitoring#health-checks-and-metrics-endpoints": "metrics, liveness, readiness, probe, Prometheus metrics",
  "monitoring#logging-and-log-levels": "log4j, broker logs, logging level",
  "monitoring#monitoring": "monitoring, observability",
  "monitoring#replacing-jmx-and-lag-exporters": "JMX, JMX metrics, MBean, Burrow, Datadog",
  "other-tools#kafkas-scripts":
    "kafka-topics, kafka-configs, kafka-consumer-groups, console consumer, console producer",
  "other-tools#kcat": "kafkacat",
  "other-tools#use-the-tools-with-a-hosted-kafka": "Confluent Cloud, MSK, Aiven, managed Kafka",
  "production#prepare-the-machines": "OS tuning",
  "queues#dead-letter-queue-dlq": "dead letter, dead-letter topic",
  "queues#inspect-and-rewind-a-queue":
    "queue length, queue depth, queue size, job counts, getJobCounts, drain queue, empty queue, " +
    "purge queue, clear queue, obliterate, monitor queue",
  "queues#job-lifecycle-and-acknowledgements": "nack, visibility timeout, lock duration",
  "queues#job-queues-share-groups": "queue, task queue, background jobs",
  "queues#job-states": "job status, getState, completed jobs, clean jobs, job retention, " +
    "job expiration, job TTL",
  "queues#list-cancel-and-promote-jobs":
    "remove job, delete job, cancel job, list jobs, getJobs, getFailed, list failed jobs",
  "queues#redrive-dead-letter-records": "requeue, replay DLQ",
  "remote-storage#tiered-storage": "tiered storage, S3, remote storage, archive, offload",
  "rest#the-rest-api": "REST proxy, HTTP API, OpenAPI",
  "retention#log-compaction": "compact, compacted topic, tombstone, log cleaner",
  "retention#retention": "topic size, limit topic size, delete old messages, messages kept, keep messages, " +
    "retention, TTL, log retention, retention.ms, retention.bytes, segment size, log segment",
  "running#running-a-node": "change port, listen address, data directory",
  "running#broker-configuration": "server.properties, dynamic config, broker config, environment variables",
  "running#durability-and-fsync": "flush, persistence",
  "running#kubernetes-and-helm": "k8s, Strimzi, operator, StatefulSet",
  "running#multiple-disks-jbod": "log.dirs, log directories, RAID, add disk, between disks",
  "running#stopping-and-starting":
    "controlled shutdown, unclean shutdown, log recovery, broker graceful shutdown, broker shutdown, " +
    "stop broker",
  "safety#when-acknowledged-records-can-be-lost": "data loss, lose data, lose messages, power failure",
  "schema-registry#the-schema-registry":
    "register schema, register Avro, Avro schema, schema registry, Protobuf, JSON Schema",
  "scripting#connect-to-other-clusters-with-contexts": "profile, cluster profile, switch cluster",
  "scripting#json": "produce JSON, consume JSON",
  "scripting#send-and-read-lines": "read messages, read from the beginning, read messages from the beginning",
  "searching#searching-records": "find message, search messages, browse messages",
  "security#a-cluster-with-tls": "inter-broker encryption, inter-broker TLS",
  "security#a-cluster-with-tls-and-passwords":
    "SASL user, SCRAM user, SASL_SSL, create user, add user, user management",
  "security#authorization-with-acls":
    "grant, grant access, read access, write access, ACL, RBAC, permissions, super.users, access control, kafka-acls",
  "security#change-a-password": "reset password, rotate password",
  "security#kafka-configs-and-unsupported-inputs":
    "keystore, truststore, JKS, PKCS12, CRL, revocation, cipher suites",
  "security#one-node-with-tls-ssl": "TLS, TLS certificate, SSL, mTLS, mutual TLS, encryption in transit",
  "security#quotas": "bandwidth, limit client, client rate limit, quota, client quota, throttle client",
  "teams#sharing-a-cluster-between-teams": "multi-tenancy, tenant",
  "security#renew-and-rotate-certificates": "certificate rotation, certificate expiry, rotate, cert rotation",
  "security#sasl-authentication": "SASL, SCRAM, OAuth, OAUTHBEARER, OIDC, JAAS, delegation token",
  "sizing#connections-and-open-files": "ulimit, file descriptors",
  "sizing#memory":
    "memory usage, RAM, heap, out of memory, heap size, JVM heap, JVM tuning, GC, garbage collection, page cache, OOM",
  "sizing#partitions": "max partitions, partitions per broker, how many partitions, partition limit",
  "sizing#sizing-and-performance-tuning":
    "capacity planning, hardware, benchmark, throughput, latency, load test, perf test",
  "test-fixtures#test-fixtures-for-go-java-and-other-languages": "JUnit, go test, Testcontainers",
  "testing#testing-with-an-embedded-broker":
    "test, unit test, integration test, mock, Jest, Vitest, in-memory",
  "troubleshooting#a-broker-is-down":
    "broker failure, dead broker, replace broker, replace failed broker, failed broker, " +
    "broker won't start, broker crash",
  "troubleshooting#a-consumer-receives-no-records": "consumer stuck, no messages, not consuming",
  "troubleshooting#a-disk-is-full": "disk space, disk usage",
  "troubleshooting#clients-cannot-connect": "connection refused, ECONNREFUSED",
  "troubleshooting#internal-and-external-advertised-listeners": "advertised.listeners, listeners, NAT",
  "troubleshooting#most-controllers-are-lost": "quorum loss, lost quorum",
  "troubleshooting#offline-partitions-and-unclean-leader-election":
    "unclean, leader not available, unclean.leader.election.enable",
  "troubleshooting#replace-a-failed-disk": "disk failure",
  "troubleshooting#under-replicated-partitions":
    "URP, ISR shrink, replica lag, replication lag, not enough replicas",
  "tutorial#start-a-broker": "local development, run locally",
  "tutorial#tutorial": "quickstart, getting started, hello world",
  "typescript#batches-pause-resume-and-seek":
    "eachBatch, batch consume, batch processing, pause consumer, seek",
  "typescript#coming-from-bullmq":
    "BullMQ, LIFO, named jobs, migrate from BullMQ, removeOnComplete, removeOnFail",
  "typescript#coming-from-kafkajs":
    "kafkajs, eachMessage, migrate from kafkajs, fetchOffsets, partitionsConsumedConcurrently",
  "typescript#commit-offsets": "manual commit, autoCommit, offset commit",
  "typescript#connect": "reconnect, connection options, connection retry, clientId",
  "typescript#consume-messages": "subscribe, fromBeginning, regex, multiple topics, from timestamp",
  "typescript#consumer-timeouts-and-deserialization-errors":
    "heartbeat, session timeout, poison pill, poison message, skip message",
  "typescript#cpu-intensive-and-sandboxed-jobs": "sandboxed processor, worker threads",
  "typescript#error-handling": "consumer retry, consumer error",
  "typescript#events-and-client-health": "logger, logCreator",
  "typescript#partition-keys-and-custom-partitioners": "message key",
  "typescript#pause-and-resume-a-worker": "pause queue, pause worker",
  "typescript#process-jobs": "job handler, job processor, typed jobs, job data, moveToDelayed, postpone",
  "typescript#produce-messages": "send, send message, publish, producer, enqueue, add job, backpressure",
  "typescript#producer-batching": "bulk, addBulk, bulk add, sendBatch, batch send, linger",
  "typescript#serialization": "serializer, deserializer, JSON serialization",
  "typescript#the-typescript-client": "Node.js, SDK, ESM, CommonJS, TypeScript types",
  "upgrading#finalize-the-metadata-version": "inter.broker.protocol.version, feature level",
  "upgrading#rollback-to-the-previous-release": "downgrade",
  "upgrading#rolling-upgrade-or-restart": "rolling restart, zero downtime, maintenance, upgrade",
  "workers#delayed-and-scheduled-jobs": "delay, delayed job, delayed message",
  "workers#job-input": "webhook",
  "workers#locks-signals-and-stalled-jobs":
    "stuck job, long-running job, extend lock, lock renewal, worker crash",
};

/** Reads a field of a section for MiniSearch. The section's id ends in `/PAGE#ANCHOR` or `/PAGE.html#ANCHOR`. */
export function extractField(section: Readonly<Record<string, string>>, field: string): string {
  if (field !== "keywords" && field !== "subjects") return section[field]!;
  const keywords = KEYWORDS[section["id"]!.replace(/^.*\//, "").replace(".html", "")] ?? "";
  return field === "keywords" ? keywords : `${section["title"]} ${keywords}`;
}
