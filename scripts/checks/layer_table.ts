/** Which layer may import which. Change it together with the code that needs it, and say why in that commit. */

interface Directory {
  /** The layers in it, each in the folder of its name. A layer with the directory's own name is the rest of it. */
  readonly holds: readonly string[];
  readonly mayImport: readonly string[];
}

const libraries = ["common", "client", "manual"];
const allButEntryPoints = [...libraries, "engine", "tools", "stream", "features", "node"];

/** The directories of src. No layer may import more than its directory may. */
export const directories: Readonly<Record<string, Directory>> = {
  common: {
    holds: [
      "core",
      "platform",
      "config",
      "metrics",
      "protocol",
      "security",
      "records",
      "metadata",
      "placement",
      "schemas",
      "serdes",
    ],
    mayImport: [],
  },
  manual: { holds: ["manual"], mayImport: [] },
  client: { holds: ["client"], mayImport: ["common"] },
  engine: {
    holds: [
      "log",
      "tier",
      "raft",
      "gossip",
      "quorum",
      "controller",
      "coordinator",
      "server",
      "broker",
      "data_dir",
    ],
    mayImport: ["common", "client"],
  },
  tools: { holds: ["admin", "registry", "http", "access"], mayImport: libraries },
  stream: { holds: ["stream"], mayImport: [...libraries, "tools"] },
  features: {
    holds: [
      "features",
      "importing",
      "restore",
      "mirror",
      "backup",
      "tier_recovery",
      "redrive",
      "stream_applications",
      "test_controls",
    ],
    mayImport: [...libraries, "engine", "tools"],
  },
  node: { holds: ["node", "local_cluster"], mayImport: [...libraries, "engine", "tools", "features"] },
  cli: { holds: ["cli"], mayImport: allButEntryPoints },
  package: { holds: ["package"], mayImport: allButEntryPoints },
};

const foundation = ["core", "platform", "config", "protocol", "security", "metrics"] as const;
const storage = ["records", "log", "metadata", "client", "server"] as const;
/** What a feature needs to plug into the engine. */
const registration = [...foundation, ...storage, "broker", "controller", "features"] as const;

/** The layers, each with the others that it may import. */
export const layers: Readonly<Record<string, readonly string[]>> = {
  core: [],
  platform: ["core"],
  config: ["core"],
  metrics: ["core"],
  manual: [],
  protocol: ["core"],
  security: ["core", "platform", "config", "protocol"],
  records: ["core"],
  raft: ["core"],
  gossip: ["core"],
  metadata: ["core", "protocol"],
  log: ["core", "platform", "records"],
  tier: ["core", "platform", "security", "records", "log"],
  client: ["core", "platform", "protocol", "security", "records", "placement"],
  "client/msk": foundation,
  server: foundation,
  placement: ["core"],
  schemas: ["core"],
  serdes: ["core", "schemas"],
  registry: ["core", "platform", "config", "protocol", "security", "records", "client", "schemas"],
  coordinator: ["core", "protocol", "metadata"],
  stream: ["core", "platform", "config", "schemas", "serdes"],
  "stream/runtime": ["core", "platform", "protocol", "records", "client", "serdes", "stream"],
  "stream/deploy": ["core", "platform", "protocol", "records", "client"],
  admin: [...foundation, "records", "metadata", "client", "placement", "schemas", "registry"],
  quorum: [...foundation, ...storage, "raft", "gossip"],
  controller: [...foundation, ...storage, "raft", "gossip", "placement", "quorum"],
  broker: [...foundation, ...storage, "tier", "coordinator", "schemas"],
  http: [
    ...foundation,
    "records",
    "metadata",
    "client",
    "placement",
    "schemas",
    "registry",
    "admin",
    "manual",
  ],
  features: ["metrics", "broker", "controller"],
  redrive: registration,
  stream_applications: registration,
  test_controls: [...registration, "coordinator", "schemas"],
  importing: [...foundation, ...storage, "broker"],
  mirror: [...registration, "platform/adapters", "client/msk", "admin", "registry", "importing"],
  data_dir: [...foundation, ...storage, "raft", "quorum", "broker"],
  restore: [...foundation, ...storage, "raft", "coordinator", "quorum", "broker", "data_dir"],
  "tier_recovery": [
    ...foundation,
    ...storage,
    "tier",
    "raft",
    "coordinator",
    "quorum",
    "broker",
    "registry",
    "data_dir",
    "restore",
  ],
  backup: [
    ...registration,
    "tier",
    "restore",
    "admin",
    "importing",
    "registry",
  ],
  node: [
    ...foundation,
    ...storage,
    "data_dir",
    "tier",
    "tier_recovery",
    "raft",
    "gossip",
    "coordinator",
    "quorum",
    "controller",
    "broker",
    "http",
    "schemas",
    "registry",
    "admin",
    "features",
    "mirror",
    "backup",
    "redrive",
    "stream_applications",
    "test_controls",
  ],
  access: [...foundation, "platform/adapters", "client", "client/msk", "schemas", "registry", "admin"],
  local_cluster: [...foundation, "platform/adapters", "client", "admin", "http", "node"],
  "stream/launch": [
    ...foundation,
    "platform/adapters",
    "client",
    "schemas",
    "registry",
    "admin",
    "access",
    "serdes",
    "stream",
    "stream/runtime",
    "stream/deploy",
  ],
  cli: [
    ...foundation,
    "platform/adapters",
    "records",
    "log",
    "metadata",
    "data_dir",
    "tier",
    "tier_recovery",
    "backup",
    "restore",
    "client",
    "client/msk",
    "placement",
    "schemas",
    "registry",
    "admin",
    "http",
    "node",
    "manual",
    "serdes",
    "stream",
    "stream/runtime",
    "stream/deploy",
    "stream/launch",
    "access",
    "local_cluster",
  ],
  package: [
    ...foundation,
    "platform/adapters",
    "records",
    "client",
    "schemas",
    "admin",
    "node",
    "serdes",
    "stream",
    "stream/launch",
    "access",
    "local_cluster",
  ],
  "platform/adapters": ["core", "platform"],
};

/**
 * The layers through which people use a cluster. They import no administrative request, so that every way in has the
 * plans and guards of the operations in `admin`.
 */
export const frontEnds: readonly string[] = [
  "cli",
  "http",
  "package",
  "access",
  "local_cluster",
  "stream/launch",
];

/**
 * The administrative requests: `client/admin`, those of groups, and all messages but those of producers and consumers.
 */
export const adminRequests =
  /^src\/(client\/admin\/|client\/group\/group_admin\.ts|common\/protocol\/messages\/(?!(0\d|1[0-4]|18)_)\d+_)/;

/** The client's ways to read a partition and to store records, which HTTP reaches through `admin/records`. */
export const recordRequests =
  /^src\/client\/(consumer\/range_reader|producer\/store_records|transactions\/transaction)\.ts$/;

/** A single fetch may be empty for many reasons, so only these files interpret one. */
export const singleFetch = {
  path: "src/client/consumer/fetch_once.ts",
  users: ["src/client/consumer/range_reader.ts", "src/features/mirror/records/record_copier.ts"],
};

/** The code behind the operations on records, which HTTP reaches through `admin/records/operations.ts`. */
export const recordWork = /^src\/tools\/admin\/records\/(send|search|search_topic|read_partition)\.ts$/;

/**
 * The core of the engine does not name the features that plug into it, either in its code or in its comments. The word
 * "backup" is allowed, because tiered storage has backups of the metadata, but the modules of that feature are not.
 */
export const core = {
  files: /^src\/engine\/(log|broker|coordinator|controller|server)\//,
  featureWords:
    /mirror|redriv|stream\s?application|APPLICATIONS_TOPIC|\/backups\.ts|restore\.running|test.?(broker|cluster|control)|fault.?(rule|inject)/gi,
  /** The controller treats the topics of the cluster's own state alike, and lists them by name. */
  exceptions: [
    "src/engine/controller/partitions/topic_policies.ts",
    "src/engine/controller/upkeep/replica_growth.ts",
  ],
};

/** The directory of src that holds a layer. */
export function directoryOf(layer: string): string {
  const [name] = layer.split("/");
  return Object.keys(directories).find((one) => directories[one]!.holds.includes(name!))!;
}

/** The layer of a path inside src, such as `engine/broker/handlers/00_produce.ts`; null when there is none. */
export function layerOf(path: string): string | null {
  const [directory = "", ...rest] = path.split("/").slice(0, -1);
  // A layer is a directory of src, a folder of one, or a folder within another layer.
  const candidates = [rest.slice(0, 2).join("/"), `${directory}/${rest[0]}`, rest[0] ?? "", directory];
  return candidates.find((one) => Object.hasOwn(layers, one) && directoryOf(one) === directory) ?? null;
}
