/**
 * The broker configs for tiered storage (KIP-405). Only those marked `acts` have an effect. `own` marks those that
 * Kafka lacks.
 */

import { boolean, double, int, list, long, LONG_MAX, secret, text } from "../../definition.ts";
import { containerUrl, endpointUrl, storageUrl } from "../../changes/rules.ts";

export const tieredStorageConfigs = {
  "remote.storage.url": text(
    "The location to which closed segments of topics with remote.storage.enable are copied: " +
      "s3://BUCKET/PREFIX, or a file:///DIRECTORY that all brokers share. Set it on every node.",
    null,
    { rule: storageUrl, acts: true, own: true },
  ),
  "remote.storage.endpoint": text(
    "The URL of an S3-compatible service. Default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, the profile's " +
      "endpoint or Amazon S3.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.region": text(
    "The region of the bucket. Default: AWS_REGION, AWS_DEFAULT_REGION, the profile's region or us-east-1.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.ca.file": text(
    "A PEM file with certificate authorities to trust for the endpoint, in addition to the public ones. " +
      "Default: AWS_CA_BUNDLE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.path.style": boolean(
    "Whether to use path-style URLs, which nearly every service supports, instead of the bucket in the " +
      "host name.",
    true,
    { acts: true, own: true },
  ),
  "remote.storage.access.key.id": text(
    "The access key id. Default: AWS_ACCESS_KEY_ID or the credentials file.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.secret.access.key": secret(
    "The secret of remote.storage.access.key.id. Default: AWS_SECRET_ACCESS_KEY.",
    { acts: true, own: true },
  ),
  "remote.storage.session.token": secret(
    "The session token of temporary credentials. Default: AWS_SESSION_TOKEN.",
    { acts: true, own: true },
  ),
  "remote.storage.credentials.file": text(
    "The credentials file, reread for each request. Default: AWS_SHARED_CREDENTIALS_FILE or " +
      "~/.aws/credentials.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.config.file": text(
    "The AWS config file, whose profiles can set a role, single sign-on, a credential process, a region " +
      "or an endpoint. Default: AWS_CONFIG_FILE or ~/.aws/config.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.profile": text(
    "The profile in the credentials and config files. Default: AWS_PROFILE or default.",
    null,
    {
      acts: true,
      own: true,
    },
  ),
  "remote.storage.role.arn": text(
    "The role that this node assumes with remote.storage.web.identity.token.file. Default: AWS_ROLE_ARN.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.role.session.name": text(
    "The session name for the assumed role, as shown in Amazon's logs. Default: AWS_ROLE_SESSION_NAME or " +
      "sluice.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.web.identity.token.file": text(
    "The web identity token file for the role, as provided by Amazon EKS. Default: " +
      "AWS_WEB_IDENTITY_TOKEN_FILE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.sts.endpoint": text(
    "The URL of the STS service that exchanges the token for credentials. Default: AWS_ENDPOINT_URL_STS, " +
      "AWS_ENDPOINT_URL or Amazon STS.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.container.credentials.url": text(
    "The URL of the container credentials endpoint, as in ECS and with EKS Pod Identity. Default: " +
      "AWS_CONTAINER_CREDENTIALS_FULL_URI or AWS_CONTAINER_CREDENTIALS_RELATIVE_URI.",
    null,
    { rule: containerUrl, acts: true, own: true },
  ),
  "remote.storage.container.token.file": text(
    "The file with the authorization token for the container credentials endpoint. Default: " +
      "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.container.token": secret(
    "The authorization token for the container credentials endpoint. Default: " +
      "AWS_CONTAINER_AUTHORIZATION_TOKEN.",
    { acts: true, own: true },
  ),
  "remote.storage.instance.metadata.endpoint": text(
    "The URL of the EC2 instance metadata service, used when there are no other credentials. Default: " +
      "AWS_EC2_METADATA_SERVICE_ENDPOINT or Amazon's standard address. AWS_EC2_METADATA_DISABLED=true " +
      "disables it.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.read.only": boolean(
    "Whether this node only reads tiered storage, to serve consumers without load on the cluster that " +
      "writes there. On its first start it copies topics, users and group offsets; then it follows new " +
      "records.",
    false,
    { acts: true, own: true },
  ),
  "remote.storage.backup.interval.ms": long(
    "How often changed metadata and group offsets are backed up to tiered storage, so that a lost cluster " +
      "can be rebuilt from there.",
    60_000,
    { min: 1, acts: true, own: true },
  ),
  "remote.storage.takeover.hold.ms": long(
    "How long a cluster keeps older objects after it takes over tiered storage from another cluster with " +
      "the same id, as after a restore or a rebuild. During this time the other cluster can return with " +
      "all its records.",
    604_800_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "remote.storage.cache.size.bytes": long(
    "The size of the disk cache for data read from a bucket; 0 disables it. It uses at most a quarter of " +
      "the free space.",
    1_073_741_824,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "rsm.config.chunk.size": int(
    "The size of the chunks in which a segment is compressed, encrypted and read.",
    4 * 1024 * 1024,
    { min: 64 * 1024, max: 64 * 1024 * 1024, unit: "bytes", acts: true, own: true },
  ),
  "rsm.config.compression.enabled": boolean(
    "Whether segments are compressed with zstd before they are copied to tiered storage. All rsm.config " +
      "settings use the names and the storage format of Aiven's plugin for Kafka.",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.compression.heuristic.enabled": boolean(
    "Whether compression is skipped for segments whose first batch is already compressed.",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.enabled": boolean(
    "Whether segments and their indexes are encrypted before they are copied to tiered storage (AES-256-GCM, each with a key of its own).",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pair.id": text(
    "The id of the key pair that encrypts the data keys of new segments.",
    null,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pairs": list(
    "The ids of all RSA key pairs that are needed to read stored segments.",
    [],
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pairs.ID.public.key.file": text(
    "The public key of the pair with this id, as PEM.",
    null,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pairs.ID.private.key.file": text(
    "The private key of the pair with this id, as PEM (PKCS #8).",
    null,
    { acts: true, own: true },
  ),
  "log.remote.copy.lag.bytes": long(
    "A closed segment is copied to tiered storage once this many newer bytes exist, even if it is not old " +
      "enough yet; -1 uses the local retention.",
    -1,
    { min: -1, update: "cluster-wide", acts: true },
  ),
  "log.remote.copy.lag.ms": long(
    "A closed segment is copied to tiered storage once its newest record is this old; -1 uses the local " +
      "retention.",
    0,
    { min: -1, update: "cluster-wide", acts: true },
  ),
  "remote.fetch.max.wait.ms": int("How long a fetch waits for records from tiered storage.", 500, {
    min: 1,
    acts: true,
    update: "cluster-wide",
  }),
  "remote.list.offsets.request.timeout.ms": long(
    "How long a search for offsets in tiered storage may take.",
    30_000,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.index.file.cache.total.size.bytes": long(
    "How much disk the cached indexes of remote segments may use.",
    1_073_741_824,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.index.file.cache.ttl.ms": long(
    "How long an unused cached index is kept; -1 keeps it forever.",
    900_000,
    { min: -1, internal: true },
  ),
  "remote.log.manager.copier.thread.pool.size": int(
    "How many segments are copied to tiered storage at the same time.",
    10,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.copy.max.bytes.per.second": long(
    "The maximum bytes per second copied to tiered storage.",
    LONG_MAX,
    { min: 1, unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.copy.quota.window.num": int("The number of sample windows for the copy quota.", 11, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.copy.quota.window.size.seconds": int(
    "The length of a sample window for the copy quota.",
    1,
    {
      min: 1,
      acts: true,
    },
  ),
  "remote.log.manager.expiration.thread.pool.size": int(
    "How many partitions remove segments from tiered storage at the same time.",
    10,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.fetch.max.bytes.per.second": long(
    "The maximum bytes per second read from tiered storage.",
    LONG_MAX,
    { min: 1, unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.fetch.quota.window.num": int("The number of sample windows for the read quota.", 11, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.fetch.quota.window.size.seconds": int(
    "The length of a sample window for the read quota.",
    1,
    {
      min: 1,
      acts: true,
    },
  ),
  "remote.log.manager.follower.thread.pool.size": int(
    "How many followers prepare remote partitions at the same time.",
    2,
    { min: 1, update: "cluster-wide" },
  ),
  "remote.log.manager.task.interval.ms": long(
    "How often the broker checks for segments to copy or delete.",
    30_000,
    {
      min: 1,
      acts: true,
    },
  ),
  "remote.log.manager.task.retry.backoff.ms": long("The initial backoff after a failed remote task.", 500, {
    min: 1,
    internal: true,
    acts: true,
  }),
  "remote.log.manager.task.retry.backoff.max.ms": long(
    "The maximum backoff after a failed remote task.",
    30_000,
    { min: 1, internal: true, acts: true },
  ),
  "remote.log.manager.task.retry.jitter": double(
    "The random jitter of the backoff of remote tasks, as a fraction.",
    0.2,
    { min: 0, max: 0.5, internal: true },
  ),
  "remote.log.manager.thread.pool.size": int("How many remote tasks run at the same time.", 2, { min: 1 }),
  "remote.log.metadata.custom.metadata.max.bytes": int(
    "The maximum size of the custom metadata that a storage plugin may keep for a segment.",
    128,
    { min: 0 },
  ),
  "remote.log.metadata.manager.class.name": text(
    "The Java class that manages the metadata of remote segments; Sluice does not run Java.",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
  ),
  "remote.log.metadata.manager.class.path": text("The class path of the remote log metadata manager.", null),
  "remote.log.metadata.manager.impl.prefix": text(
    "The prefix of configs passed to the remote log metadata manager.",
    "rlmm.config.",
  ),
  "remote.log.metadata.manager.listener.name": text(
    "The listener that the remote log metadata manager uses to reach the brokers.",
    null,
  ),
  "remote.log.reader.max.pending.tasks": int("How many reads from tiered storage may wait.", 100, {
    min: 1,
    acts: true,
  }),
  "remote.log.reader.threads": int(
    "How many reads and searches in tiered storage run at the same time.",
    10,
    {
      min: 1,
      update: "cluster-wide",
      acts: true,
    },
  ),
  "remote.log.storage.manager.class.name": text(
    "The Java class that stores remote segments; Sluice does not run Java.",
    null,
  ),
  "remote.log.storage.manager.class.path": text("The class path of the remote storage manager.", null),
  "remote.log.storage.manager.impl.prefix": text(
    "The prefix of configs passed to the remote storage manager.",
    "rsm.config.",
  ),
  "remote.log.storage.system.enable": boolean("Whether tiered storage is enabled on the broker.", false, {
    differs: "Setting remote.storage.url enables it; true without that URL is rejected.",
  }),
} as const;
