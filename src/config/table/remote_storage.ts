/** Tiered storage (KIP-405). */

import { boolean, double, int, list, long, LONG_MAX, secret, text } from "../definition.ts";
import { containerUrl, endpointUrl, storageUrl } from "../rules.ts";

export const remoteStorageConfigs = {
  "remote.storage.url": text(
    "Where the closed segments of topics with remote.storage.enable are copied to: s3://BUCKET/PREFIX, or file:///FOLDER, which all brokers must share. Every node of the cluster needs it.",
    null,
    { rule: storageUrl, acts: true, own: true },
  ),
  "remote.storage.endpoint": text(
    "The URL of a service that speaks the protocol of S3; unless set, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, that of the profile or that of Amazon.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.region": text(
    "The region of the bucket; unless set, AWS_REGION, AWS_DEFAULT_REGION, that of the profile or us-east-1.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.ca.file": text(
    "A PEM file with certificate authorities that are trusted for the endpoint, beside the public ones; unless set, AWS_CA_BUNDLE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.path.style": boolean(
    "Whether the bucket is the first part of the path, as nearly every service wants it, and not of the host's name.",
    true,
    { acts: true, own: true },
  ),
  "remote.storage.access.key.id": text(
    "Who asks for objects; unless set, AWS_ACCESS_KEY_ID or what the profile file says.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.secret.access.key": secret(
    "The secret of remote.storage.access.key.id; unless set, AWS_SECRET_ACCESS_KEY.",
    { acts: true, own: true },
  ),
  "remote.storage.session.token": secret(
    "What comes with credentials for a while; unless set, AWS_SESSION_TOKEN.",
    { acts: true, own: true },
  ),
  "remote.storage.credentials.file": text(
    "The profile file with credentials, read anew for each request; unless set, AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.config.file": text(
    "The file whose profiles name a role, single sign-on, a program with credentials, a region or an endpoint; unless set, AWS_CONFIG_FILE or ~/.aws/config.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.profile": text("The profile in those files; unless set, AWS_PROFILE or default.", null, {
    acts: true,
    own: true,
  }),
  "remote.storage.role.arn": text(
    "The role that this node takes with remote.storage.web.identity.token.file; unless set, AWS_ROLE_ARN.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.role.session.name": text(
    "What the node calls itself then, in Amazon's logs; unless set, AWS_ROLE_SESSION_NAME or sluice.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.web.identity.token.file": text(
    "The file with the token for that role, as Amazon's Kubernetes (EKS) has it; unless set, AWS_WEB_IDENTITY_TOKEN_FILE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.sts.endpoint": text(
    "The URL of the service that gives credentials for the token; unless set, AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL or that of Amazon.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.container.credentials.url": text(
    "Where a container asks for its credentials, as in ECS and with EKS Pod Identity; unless set, AWS_CONTAINER_CREDENTIALS_FULL_URI or AWS_CONTAINER_CREDENTIALS_RELATIVE_URI.",
    null,
    { rule: containerUrl, acts: true, own: true },
  ),
  "remote.storage.container.token.file": text(
    "The file with the token that it shows there; unless set, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE.",
    null,
    { acts: true, own: true },
  ),
  "remote.storage.container.token": secret(
    "The same token without a file; unless set, AWS_CONTAINER_AUTHORIZATION_TOKEN.",
    { acts: true, own: true },
  ),
  "remote.storage.instance.metadata.endpoint": text(
    "Where a virtual machine (EC2) asks for the credentials of its role when there are no others; unless set, AWS_EC2_METADATA_SERVICE_ENDPOINT or that of Amazon. With AWS_EC2_METADATA_DISABLED=true it does not ask.",
    null,
    { rule: endpointUrl, acts: true, own: true },
  ),
  "remote.storage.read.only": boolean(
    "Whether this node only reads remote storage, for consumers that should not disturb the cluster that writes there. On its first start it takes over topics, users and positions of groups; then it follows the records.",
    false,
    { acts: true, own: true },
  ),
  "remote.storage.backup.interval.ms": long(
    "How often the metadata and the positions of groups are copied to remote storage, if they have changed, so that a lost cluster can be rebuilt from there.",
    60_000,
    { min: 1, acts: true, own: true },
  ),
  "remote.storage.takeover.hold.ms": long(
    "How long a cluster removes no older objects after it has taken remote storage over from another cluster with its id, as after a restore or a rebuild. Until then the other cluster can come back with all its records.",
    604_800_000,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "remote.storage.cache.size.bytes": long(
    "How much disk may hold what was read from a bucket, for those who read the same; 0 for none. It takes at most a quarter of the free space.",
    1_073_741_824,
    { min: 0, update: "cluster-wide", acts: true, own: true },
  ),
  "rsm.config.chunk.size": int(
    "How many bytes of a segment are compressed or encrypted together, and read together.",
    4 * 1024 * 1024,
    { min: 64 * 1024, max: 64 * 1024 * 1024, unit: "bytes", acts: true, own: true },
  ),
  "rsm.config.compression.enabled": boolean(
    "Whether segments are compressed with zstd before they are copied to remote storage. Like all that begins with rsm.config, it is named and stored as by Aiven's plugin for Kafka.",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.compression.heuristic.enabled": boolean(
    "Whether segments are left as they are when their first batch is compressed already.",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.enabled": boolean(
    "Whether segments and their indexes are encrypted before they are copied to remote storage (AES-256-GCM, each with a key of its own).",
    false,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pair.id": text(
    "Which of the key pairs encrypts the keys of new segments.",
    null,
    { acts: true, own: true },
  ),
  "rsm.config.encryption.key.pairs": list(
    "The ids of all RSA key pairs that stored segments need to be read.",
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
    "How many newer bytes let a closed segment be copied to remote storage before its age does; -1 takes the local retention.",
    -1,
    { min: -1, update: "cluster-wide", acts: true },
  ),
  "log.remote.copy.lag.ms": long(
    "How old the newest record of a closed segment is before it is copied to remote storage; -1 takes the local retention.",
    0,
    { min: -1, update: "cluster-wide", acts: true },
  ),
  "remote.fetch.max.wait.ms": int("How long a fetch waits for records from remote storage.", 500, {
    min: 1,
    acts: true,
    update: "cluster-wide",
  }),
  "remote.list.offsets.request.timeout.ms": long(
    "How long a search for offsets in remote storage may take.",
    30_000,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.index.file.cache.total.size.bytes": long(
    "How much disk the cached indexes of remote segments may use.",
    1_073_741_824,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.index.file.cache.ttl.ms": long(
    "How long an unused cached index is kept; -1 keeps it.",
    900_000,
    { min: -1, internal: true },
  ),
  "remote.log.manager.copier.thread.pool.size": int(
    "How many segments are copied to remote storage at the same time.",
    10,
    { min: 1, update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.copy.max.bytes.per.second": long(
    "The most bytes a second copied to remote storage.",
    LONG_MAX,
    { min: 1, unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.copy.quota.window.num": int("How many windows the copy quota is measured over.", 11, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.copy.quota.window.size.seconds": int("How long one window of the copy quota is.", 1, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.expiration.thread.pool.size": int(
    "How many expired remote segments are removed at the same time.",
    10,
    { min: 1, update: "cluster-wide" },
  ),
  "remote.log.manager.fetch.max.bytes.per.second": long(
    "The most bytes a second read from remote storage.",
    LONG_MAX,
    { min: 1, unit: "bytes", update: "cluster-wide", acts: true },
  ),
  "remote.log.manager.fetch.quota.window.num": int("How many windows the read quota is measured over.", 11, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.fetch.quota.window.size.seconds": int("How long one window of the read quota is.", 1, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.follower.thread.pool.size": int(
    "How many followers prepare remote partitions at the same time.",
    2,
    { min: 1, update: "cluster-wide" },
  ),
  "remote.log.manager.task.interval.ms": long("How often copies and removals are looked for.", 30_000, {
    min: 1,
    acts: true,
  }),
  "remote.log.manager.task.retry.backoff.ms": long("How long a failed remote task waits at first.", 500, {
    min: 1,
    internal: true,
    acts: true,
  }),
  "remote.log.manager.task.retry.backoff.max.ms": long(
    "How long a failed remote task waits at most.",
    30_000,
    { min: 1, internal: true, acts: true },
  ),
  "remote.log.manager.task.retry.jitter": double(
    "The random part of the waits of remote tasks, as a fraction.",
    0.2,
    { min: 0, max: 0.5, internal: true },
  ),
  "remote.log.manager.thread.pool.size": int("How many remote tasks run at the same time.", 2, { min: 1 }),
  "remote.log.metadata.custom.metadata.max.bytes": int(
    "How many bytes a storage plugin may keep beside a segment.",
    128,
    { min: 0 },
  ),
  "remote.log.metadata.manager.class.name": text(
    "The Java class that keeps the catalogue of remote segments; Sluice runs no Java.",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
  ),
  "remote.log.metadata.manager.class.path": text("Where the Java class of the catalogue is found.", null),
  "remote.log.metadata.manager.impl.prefix": text(
    "The prefix of configs handed to the catalogue.",
    "rlmm.config.",
  ),
  "remote.log.metadata.manager.listener.name": text(
    "The listener through which the catalogue reaches the brokers.",
    null,
  ),
  "remote.log.reader.max.pending.tasks": int("How many reads from remote storage may wait.", 100, {
    min: 1,
    acts: true,
  }),
  "remote.log.reader.threads": int("How many reads from remote storage run at the same time.", 10, {
    min: 1,
    update: "cluster-wide",
    acts: true,
  }),
  "remote.log.storage.manager.class.name": text(
    "The Java class that stores remote segments; Sluice runs no Java.",
    null,
  ),
  "remote.log.storage.manager.class.path": text("Where the Java class of the remote storage is found.", null),
  "remote.log.storage.manager.impl.prefix": text(
    "The prefix of configs handed to the remote storage.",
    "rsm.config.",
  ),
  "remote.log.storage.system.enable": boolean("Whether the broker has remote storage at all.", false, {
    differs: "With remote.storage.url there is one, and true without that is refused.",
  }),
} as const;
