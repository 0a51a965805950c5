/** Generates the reference documentation of configs from the config table. */

import { type Definition, LONG_MAX, unitOf } from "../../src/common/config/definition.ts";
import { brokerAreas, groupTable, type Table, topicTable } from "../../src/common/config/table.ts";
import { formatValue } from "../../src/common/config/values.ts";

const durations = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], ["s", 1000]] as const;
const sizes = [["GiB", 1024 ** 3], ["MiB", 1024 ** 2], ["KiB", 1024]] as const;

/** Formats a number in the largest unit that divides it evenly, such as `7d`. Returns null if no unit does. */
function inWords(value: number, units: readonly (readonly [string, number])[]): string | null {
  for (const [suffix, size] of units) {
    if (value >= size && value % size === 0) return `${value / size}${suffix}`;
  }
  return null;
}

function shownDefault(name: string, definition: Definition): string {
  const { fallback, type } = definition;
  if (fallback === null) return "not set";
  if (typeof fallback === "number") {
    if (fallback >= LONG_MAX) return "no limit";
    const unit = unitOf(name, definition);
    if (unit === "bytes") return inWords(fallback, sizes) ?? String(fallback);
    if (unit === "ms") return inWords(fallback, durations) ?? String(fallback);
  }
  return formatValue(type, fallback) || "empty";
}

function tableRow(name: string, definition: Definition): string {
  const notes = [definition.doc];
  if (definition.differs !== undefined) notes.push(definition.differs);
  if (definition.broker !== undefined) notes.push(`Follows \`${definition.broker}\`.`);
  const cells = [
    `\`${name}\``,
    definition.choices?.join(", ") ?? definition.type,
    shownDefault(name, definition),
    definition.update ??
      (Object.hasOwn(topicTable, name) || Object.hasOwn(groupTable, name) ? "any time" : "at start"),
    notes.join(" "),
  ];
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

type Entry = readonly [name: string, definition: Definition];

function section(title: string, entries: readonly Entry[]): string[] {
  return [
    title,
    "",
    "| name | type | default | changes | meaning |",
    "| --- | --- | --- | --- | --- |",
    ...entries.map(([name, definition]) => tableRow(name, definition)),
    "",
  ];
}

const HEAD = `<!-- deno-fmt-ignore-file -->
<!-- Generated from src/common/config/table by scripts/generate/docs.ts. -->

# Configs

Configs have the same names as in Kafka. Sluice adds the section "Sluice", \`retention.disk.percent\`, and group configs for
[backoff, delayed delivery, ordering by key and complete dead-letter records](queues.md).

The sources, from highest to lowest precedence, are flags (\`--set log.segment.bytes=64MiB\`), environment variables
(\`SLUICE_LOG_SEGMENT_BYTES\`), the variables of Kafka's container images (\`KAFKA_LOG_SEGMENT_BYTES\`), the config file
(\`--config\`), a second file that \`SLUICE_CONFIG\` names, and the defaults. The files are in Kafka's own format
(\`name=value\`) or YAML with flat or nested names; the format is detected automatically.

Durations can be written as \`500ms\`, \`5s\`, \`10m\`, \`12h\`, \`7d\` or \`2w\`, sizes as \`512B\`, \`64KiB\`, \`10MiB\` or \`1GiB\`
(\`kB\`, \`MB\` and \`GB\` are thousands). Over Kafka's protocol values are plain numbers.

The column \`changes\` says when a new value takes effect. Topic and group configs can change at any time.
\`cluster-wide\` configs can change at run time for all brokers or for a single broker, \`cluster-only\` configs only for
all brokers, and \`per-broker\` configs only for a single broker. All other configs require a restart.
`;

const WITHOUT_EFFECT = `## Configs without effect

Sluice accepts these Kafka configs, stores them and reports them to clients, but does not act on them yet. A broker
lists any that are set at startup.
`;

/** The reference of all configs as Markdown; configs without an effect are listed separately. */
export function configReference(): string {
  const areas = Object.entries<Table>({ Topics: topicTable, Groups: groupTable, ...brokerAreas }).map((
    [title, table],
  ) => [title, Object.entries(table).filter(([, definition]) => !definition.internal)] as const);
  const sections = (mark: "##" | "###", acts: boolean) =>
    areas.flatMap(([title, all]) => {
      const entries = all.filter(([, definition]) => (definition.acts ?? false) === acts);
      return entries.length === 0 ? [] : section(`${mark} ${title}`, entries);
    });
  const lines = [HEAD, ...sections("##", true), WITHOUT_EFFECT, ...sections("###", false)];
  return lines.join("\n").trimEnd() + "\n";
}
