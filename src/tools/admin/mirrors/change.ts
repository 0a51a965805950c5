/**
 * The operations that create, change, pause and resume a mirror. A mirror copies topics of another cluster into this
 * one, with the same offsets.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { absolutePosition, type Position } from "../../../client/consumer/positions.ts";
import { counted, firstOf, humanBytes } from "../../../common/core/text/amounts.ts";
import { formatAddress, parseAddresses } from "../../../common/platform/network/address.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { MAX_CONFIGS, position } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { planOf, type Step, step } from "../plan.ts";
import { integer, list, mapOf, optional, parsed, type ShapeOf, string, struct } from "../schema.ts";
import {
  type MirrorChange,
  mirrorName,
  noticeText,
  queryMirror,
  queryMirrors,
  sendChange,
} from "./requests.ts";

const MAX_NAMED = 10;
const MAX_PATTERNS = 500;

const source = parsed((text) => parseAddresses(text).map(formatAddress).join(), {
  description: "The bootstrap brokers of the source, separated by commas.",
  maxLength: 4_000,
  examples: ["kafka.example.com:9092"],
});

/** A glob, not a regular expression: `*` matches any text, and the dot in `orders.*` is a literal dot. */
export const topicPattern = string({
  minLength: 1,
  maxLength: 249,
  pattern: /^[a-zA-Z0-9._*-]+$/,
  examples: ["orders*"],
});

const settings = {
  clientConfigs: optional(mapOf(string({ maxLength: 32_767 }), {
    description:
      "Kafka client configs for the source: `security.protocol`, `sasl.*`, `ssl.*` with PEM text, " +
      "`schema.registry.url` and `basic.auth.user.info`. Their values are never returned.",
    maxProperties: MAX_CONFIGS,
  })),
  topics: optional(list(topicPattern, {
    description: "The topics to mirror; `*` matches any text. Default: all that do not begin with `_`.",
    minItems: 1,
    maxItems: MAX_PATTERNS,
  })),
  groups: optional(list(string({ minLength: 1, maxLength: 249 }), {
    description: "The groups whose offsets are copied; `*` matches any text. Default: all.",
    maxItems: MAX_PATTERNS,
  })),
  followTrims: optional(list(topicPattern, {
    description:
      "The topics in which records are deleted once the source has deleted them. Repartition topics always are.",
    maxItems: MAX_PATTERNS,
  })),
  rate: optional(
    integer({ description: "Bytes per second for all brokers together; 0 for no limit.", minimum: 0 }),
  ),
};

type Settings = ShapeOf<typeof settings> & { readonly source?: string | undefined };

/** In the request, null and -1 stand for a setting that was not given. */
function requestOf({ source, clientConfigs = {}, topics, groups, followTrims, rate }: Settings) {
  return {
    source: source ?? null,
    clientConfigs: Object.entries(clientConfigs).map(([name, value]) => ({ name, value })),
    topics: topics ?? null,
    groups: groups ?? null,
    followTrims: followTrims ?? null,
    bytesPerSecond: rate ?? -1,
  };
}

function detailsOf({ source, clientConfigs = {}, topics, groups, followTrims, rate }: Settings): string[] {
  const texts = {
    "source": source,
    "client configs": Object.keys(clientConfigs).join(" ") || undefined,
    "topics": topics?.join(" "),
    "groups": groups && (groups.join(" ") || "none"),
    "follows trims": followTrims && (followTrims.join(" ") || "none"),
    "rate": rate === undefined ? undefined : rate === 0 ? "unlimited" : `${humanBytes(rate)}/s`,
  };
  return Object.entries(texts).flatMap(([name, text]) => text === undefined ? [] : `${name}: ${text}`);
}

function stepOf(cluster: Cluster, change: Change, request: MirrorChange): Step {
  const check = () => sendChange(cluster, { ...request, validateOnly: true });
  return { ...step(change, () => sendChange(cluster, request), check), idInput: request.clientConfigs };
}

/** Returns the time from which a mirror copies, in Unix milliseconds; -1 for the start of the log. */
function timeOf(from: Position, nowMs: number): number {
  const start = absolutePosition(from, nowMs);
  if (start.at === "start") return -1;
  if (start.at === "end") return nowMs;
  if (start.at === "time") return Math.max(0, Number(start.timestampMs));
  throw new OperationError(
    "invalid",
    "a mirror cannot start at an offset; expected start, end or a time such as -1d",
  );
}

export const createMirror = changeOperation({
  name: "createMirror",
  route: "POST /mirrors",
  tag: "Mirrors",
  summary: "Mirrors topics of another cluster, with the same offsets",
  description: "The topics are read-only until they are promoted. Only Sluice brokers support mirrors.",
  needs: [ClusterPermission.ALTER],
  creates: true,
  changesAccess: true,
  input: {
    mirror: mirrorName,
    source,
    ...settings,
    from: optional(position("Where to start, except at an offset:")),
  },
  output: struct({ topics: list(string(), { description: "The topics that match now." }) }),
  async plan(cluster, { mirror: name, from, ...input }) {
    const { unsupported } = await queryMirrors(cluster, { name });
    if (unsupported.length > 0) {
      const reason = `broker ${unsupported.join(" and ")} does not support mirrors`;
      throw new OperationError("conflict", `cannot create mirror "${name}": ${reason}`);
    }
    const fromMs = from === undefined ? -1 : timeOf(from, cluster.brokerWallMs());
    const request = { name, action: "create", fromMs, ...requestOf(input) } as const;
    const { topics, notices } = await sendChange(cluster, { ...request, validateOnly: true });
    const warnings = [
      ...topics.length === 0 ? ["no topic of the source can be mirrored yet"] : [],
      ...notices.map(noticeText),
    ];
    const matches = topics.length === 0
      ? []
      : [`${counted(topics.length, "topic")}: ${firstOf(topics, MAX_NAMED)}`];
    const change: Change = {
      action: "create",
      kind: "mirror",
      name,
      details: [...detailsOf(input), ...matches],
      ...warnings.length > 0 && { warning: firstOf(warnings, MAX_NAMED) },
    };
    return {
      steps: [{ ...stepOf(cluster, change, request), idInput: [request.clientConfigs, from ?? null] }],
      output: () => ({ topics }),
    };
  },
});

export const alterMirror = changeOperation({
  name: "alterMirror",
  route: "PATCH /mirrors/{mirror}",
  tag: "Mirrors",
  summary: "Changes the patterns, the rate limit or the connection of a mirror",
  description: "A new `source` replaces all client configs. Topics that are already mirrored stay mirrored.",
  needs: [ClusterPermission.ALTER],
  changesAccess: true,
  input: { mirror: mirrorName, source: optional(source), ...settings },
  async plan(cluster, { mirror: name, ...input }) {
    const details = detailsOf(input);
    if (details.length === 0) {
      throw new OperationError(
        "invalid",
        "expected a source, topics, groups, topics that follow trims, or a rate",
      );
    }
    if (input.clientConfigs !== undefined && input.source === undefined) {
      throw new OperationError("invalid", "client configs can be changed only together with the source");
    }
    const dropped = (await queryMirror(cluster, name)).clientConfigs
      .filter((config) => input.source !== undefined && input.clientConfigs?.[config] === undefined);
    const warning = dropped.length > 0 &&
      { warning: `these client configs are removed: ${dropped.join(", ")}` };
    const change: Change = { action: "change", kind: "mirror", name, details, ...warning };
    return planOf(stepOf(cluster, change, { name, action: "alter", ...requestOf(input) }));
  },
});

function stateOperation(action: "pause" | "resume", summary: string) {
  return changeOperation({
    name: `${action}Mirror`,
    route: `POST /mirrors/{mirror}/${action}`,
    tag: "Mirrors",
    summary,
    needs: [ClusterPermission.ALTER],
    input: { mirror: mirrorName },
    async plan(cluster, { mirror: name }) {
      const { state } = await queryMirror(cluster, name);
      const details = [`${state} -> ${action === "pause" ? "paused" : "running"}`];
      return planOf(stepOf(cluster, { action: "change", kind: "mirror", name, details }, { name, action }));
    },
  });
}

export const pauseMirror = stateOperation("pause", "Stops copying for now; the topics stay read-only");
export const resumeMirror = stateOperation("resume", "Continues a paused mirror");
