/**
 * The pages of the manual. A page's text is loaded only when it is read, so that other commands are not slowed down.
 */

import type { Block } from "./markdown.ts";

export interface ManualPage {
  readonly name: string;
  /** One short line for lists of pages. */
  readonly brief: string;
  /** Imports the page's Markdown. */
  load(): Promise<{ readonly default: string }>;
}

const start: readonly ManualPage[] = [
  {
    name: "installation",
    brief: "Install Sluice on Linux, macOS or Windows",
    load: () => import("./installation.md", { with: { type: "text" } }),
  },
  {
    name: "tutorial",
    brief: "From one broker to three nodes in fifteen minutes",
    load: () => import("./tutorial.md", { with: { type: "text" } }),
  },
  {
    name: "clients",
    brief: "Connecting from Java, Go, Python and JavaScript",
    load: () => import("./clients.md", { with: { type: "text" } }),
  },
];

const concepts: readonly ManualPage[] = [
  {
    name: "concepts",
    brief: "Topics, partitions, groups, queues and replicas",
    load: () => import("./concepts.md", { with: { type: "text" } }),
  },
  {
    name: "safety",
    brief: "Durability guarantees, and how they are tested",
    load: () => import("./safety.md", { with: { type: "text" } }),
  },
  {
    name: "faq",
    brief: "Frequently asked questions",
    load: () => import("./faq.md", { with: { type: "text" } }),
  },
  {
    name: "compared",
    brief: "When to choose Kafka, Redpanda or NATS instead",
    load: () => import("./compared.md", { with: { type: "text" } }),
  },
];

const building: readonly ManualPage[] = [
  {
    name: "managing-topics",
    brief: "Create, change and delete topics",
    load: () => import("./managing-topics.md", { with: { type: "text" } }),
  },
  {
    name: "typescript",
    brief: "Sending, consuming and working with sluice/client",
    load: () => import("./typescript.md", { with: { type: "text" } }),
  },
  {
    name: "client-guides",
    brief: "Complete examples for sluice/client",
    load: () => import("./client-guides.md", { with: { type: "text" } }),
  },
  {
    name: "scripting",
    brief: "Producing and consuming in scripts",
    load: () => import("./scripting.md", { with: { type: "text" } }),
  },
  {
    name: "console",
    brief: "The dashboard, also for any Kafka",
    load: () => import("./console.md", { with: { type: "text" } }),
  },
  {
    name: "searching",
    brief: "Filter, export and resend records",
    load: () => import("./searching.md", { with: { type: "text" } }),
  },
  {
    name: "consumer-groups",
    brief: "Lag, offset resets and rebalancing",
    load: () => import("./consumer-groups.md", { with: { type: "text" } }),
  },
  {
    name: "queues",
    brief: "Share groups: retries, delays and dead-letter topics",
    load: () => import("./queues.md", { with: { type: "text" } }),
  },
  {
    name: "workers",
    brief: "Run a command or a service for each record of a queue",
    load: () => import("./workers.md", { with: { type: "text" } }),
  },
  {
    name: "retention",
    brief: "Retention and log compaction",
    load: () => import("./retention.md", { with: { type: "text" } }),
  },
  {
    name: "exactly-once",
    brief: "Idempotent producers and transactions",
    load: () => import("./exactly-once.md", { with: { type: "text" } }),
  },
  {
    name: "streams",
    brief: "Stream processing in TypeScript",
    load: () => import("./streams.md", { with: { type: "text" } }),
  },
  {
    name: "schema-values",
    brief: "Avro, Protobuf and JSON Schema in applications",
    load: () => import("./schema-values.md", { with: { type: "text" } }),
  },
  {
    name: "schema-registry",
    brief: "Schemas for Avro, JSON Schema and Protobuf",
    load: () => import("./schema-registry.md", { with: { type: "text" } }),
  },
  {
    name: "cluster-file",
    brief: "Topics, users, ACLs and schemas from a file",
    load: () => import("./cluster-file.md", { with: { type: "text" } }),
  },
  {
    name: "testing",
    brief: "A broker inside your tests",
    load: () => import("./testing.md", { with: { type: "text" } }),
  },
  {
    name: "pytest",
    brief: "A broker for Python tests",
    load: () => import("./pytest.md", { with: { type: "text" } }),
  },
  {
    name: "test-fixtures",
    brief: "A broker or cluster for tests in Go, Java and other languages",
    load: () => import("./test-fixtures.md", { with: { type: "text" } }),
  },
  {
    name: "test-controls",
    brief: "Inject faults, wait for groups, reset a test cluster",
    load: () => import("./test-controls.md", { with: { type: "text" } }),
  },
];

const operating: readonly ManualPage[] = [
  {
    name: "running",
    brief: "Settings, services, containers and disks",
    load: () => import("./running.md", { with: { type: "text" } }),
  },
  {
    name: "clustering",
    brief: "Create a cluster, add and decommission brokers",
    load: () => import("./clustering.md", { with: { type: "text" } }),
  },
  {
    name: "production",
    brief: "A checklist for production clusters",
    load: () => import("./production.md", { with: { type: "text" } }),
  },
  {
    name: "sizing",
    brief: "Partitions, memory, disk and connections for each node",
    load: () => import("./sizing.md", { with: { type: "text" } }),
  },
  {
    name: "remote-storage",
    brief: "Tiered storage in an S3 bucket or a directory",
    load: () => import("./remote-storage.md", { with: { type: "text" } }),
  },
  {
    name: "buckets",
    brief: "Credentials, S3 services, Object Lock and proxies",
    load: () => import("./buckets.md", { with: { type: "text" } }),
  },
  {
    name: "security",
    brief: "TLS, authentication and ACLs",
    load: () => import("./security.md", { with: { type: "text" } }),
  },
  {
    name: "teams",
    brief: "Sharing a cluster: quotas and topic policies",
    load: () => import("./teams.md", { with: { type: "text" } }),
  },
  {
    name: "monitoring",
    brief: "Health, metrics, alerts, dashboards and logs",
    load: () => import("./monitoring.md", { with: { type: "text" } }),
  },
  {
    name: "damage",
    brief: "Detect and repair data corruption",
    load: () => import("./damage.md", { with: { type: "text" } }),
  },
  {
    name: "backup",
    brief: "Back up and restore clusters and topics",
    load: () => import("./backup.md", { with: { type: "text" } }),
  },
  {
    name: "upgrading",
    brief: "Rolling upgrades and rollbacks",
    load: () => import("./upgrading.md", { with: { type: "text" } }),
  },
  {
    name: "troubleshooting",
    brief: "What to do about each problem that doctor finds",
    load: () => import("./troubleshooting.md", { with: { type: "text" } }),
  },
  {
    name: "mirroring",
    brief: "Copy topics from another cluster with the same offsets, and fail over",
    load: () => import("./mirroring.md", { with: { type: "text" } }),
  },
  {
    name: "migrating",
    brief: "Move from Apache Kafka, and back",
    load: () => import("./migrating.md", { with: { type: "text" } }),
  },
];

const reference: readonly ManualPage[] = [
  {
    name: "cli",
    brief: "Every command with its options",
    load: () => import("./cli.md", { with: { type: "text" } }),
  },
  {
    name: "other-tools",
    brief: "Equivalents of kcat, rpk and Kafka commands",
    load: () => import("./other-tools.md", { with: { type: "text" } }),
  },
  {
    name: "stream-reference",
    brief: "Operators, stores and configs of stream applications",
    load: () => import("./stream-reference.md", { with: { type: "text" } }),
  },
  {
    name: "admin-methods",
    brief: "Every method of the TypeScript admin client",
    load: () => import("./admin-methods.md", { with: { type: "text" } }),
  },
  {
    name: "rest",
    brief: "Topics, records, groups and clusters over HTTP",
    load: () => import("./rest.md", { with: { type: "text" } }),
  },
  {
    name: "limits",
    brief: "Size and resource limits, and their configs",
    load: () => import("./limits.md", { with: { type: "text" } }),
  },
  {
    name: "configs",
    brief: "Every config with its default",
    load: () => import("./configs.md", { with: { type: "text" } }),
  },
  {
    name: "metrics",
    brief: "Every metric, with Kafka's name for it",
    load: () => import("./metrics.md", { with: { type: "text" } }),
  },
  {
    name: "api-versions",
    brief: "The Kafka APIs and versions that Sluice serves",
    load: () => import("./api-versions.md", { with: { type: "text" } }),
  },
  {
    name: "extensions",
    brief: "Sluice's additions to Kafka's protocol and files",
    load: () => import("./extensions.md", { with: { type: "text" } }),
  },
];

/** The parts of the manual, in the order of reading. */
export const manualSections: readonly { readonly title: string; readonly pages: readonly ManualPage[] }[] = [
  { title: "Start", pages: start },
  { title: "Concepts", pages: concepts },
  { title: "Develop", pages: building },
  { title: "Operate", pages: operating },
  { title: "Reference", pages: reference },
];

export const manualPages: readonly ManualPage[] = manualSections.flatMap(({ pages }) => pages);

/** The page called `name`; undefined when there is none. */
export function pageNamed(name: string | undefined): ManualPage | undefined {
  return manualPages.find((page) => page.name === name);
}

/** The page that a link in the manual leads to, such as `security.md#http`; undefined for all other links. */
export function pageLinked(target: string): ManualPage | undefined {
  return pageNamed(/^([\w-]+)\.md(#.*)?$/.exec(target)?.[1]);
}

/** The contents of a page. */
export async function readPage(page: ManualPage): Promise<Block[]> {
  const [{ parseMarkdown }, { default: text }] = await Promise.all([
    import("./parse_markdown.ts"),
    page.load(),
  ]);
  return parseMarkdown(text);
}
