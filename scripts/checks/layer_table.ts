/** Which layer may import which. Change it together with the code that needs it, and say why in that commit. */

const foundation = ["core", "platform", "config", "protocol", "security", "metrics"] as const;
const storage = ["records", "log", "metadata", "client", "server"] as const;

/** The folders of src, each with the folders it may import besides itself. */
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
  tier: ["core", "platform", "records", "log"],
  client: ["core", "platform", "protocol", "security", "records", "placement"],
  "client/msk": [...foundation, "tier", "tier/cluster"],
  server: foundation,
  placement: ["core"],
  schemas: ["core"],
  registry: ["core", "platform", "config", "protocol", "security", "records", "client", "schemas"],
  coordinator: ["core", "protocol", "metadata"],
  stream: ["core", "platform", "config", "schemas"],
  "stream/runtime": ["core", "platform", "protocol", "records", "client", "stream"],
  "stream/deploy": ["core", "platform", "protocol", "records", "client"],
  admin: [
    ...foundation,
    "records",
    "metadata",
    "client",
    "placement",
    "schemas",
    "registry",
    "stream/deploy",
  ],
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
  mirror: [...foundation, ...storage, "platform/adapters", "client/msk", "broker", "admin", "registry"],
  data_dir: [...foundation, ...storage, "raft", "quorum", "broker"],
  "tier/cluster": [
    ...foundation,
    ...storage,
    "tier",
    "raft",
    "coordinator",
    "quorum",
    "broker",
    "registry",
    "data_dir",
  ],
  node: [
    ...foundation,
    ...storage,
    "data_dir",
    "tier",
    "tier/cluster",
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
    "mirror",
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
    "tier/cluster",
    "client",
    "client/msk",
    "placement",
    "schemas",
    "registry",
    "admin",
    "http",
    "node",
    "manual",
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
  /^src\/(client\/admin\/|client\/group\/group_admin\.ts|protocol\/messages\/(?!(0\d|1[0-4]|18)_)\d+_)/;

/** The client's ways to read a partition and to store records, which HTTP reaches through `admin/records`. */
export const recordRequests =
  /^src\/client\/(consumer\/range_reader|producer\/store_records|transactions\/transaction)\.ts$/;

/** A single fetch may be empty for many reasons, so only these files interpret one. */
export const singleFetch = {
  path: "src/client/consumer/fetch_once.ts",
  users: ["src/client/consumer/range_reader.ts", "src/node/mirror/records/record_copier.ts"],
};

/** The code behind the operations on records, which HTTP reaches through `admin/records/operations.ts`. */
export const recordWork = /^src\/admin\/records\/(send|search|search_topic|read_partition)\.ts$/;

/** The layer of a path inside src, such as `broker/handlers/00_produce.ts`; null when there is none. */
export function layerOf(path: string): string | null {
  const folders = path.split("/").slice(0, -1);
  // A layer may be within another one.
  const found = [folders.slice(0, 2).join("/"), folders[0] ?? ""].find((one) => Object.hasOwn(layers, one));
  return found ?? null;
}
