/**
 * The operations that end the mirroring of another cluster's topics. `promoteMirror` makes the local topics writable.
 * `deleteMirror` promotes them too, and then deletes the mirror's definition.
 */

import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import type { MirrorDescription } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { topicNames, warnings, warningsOf } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { step } from "../plan.ts";
import { boolean, integer, list, optional, string, struct, withDefault } from "../schema.ts";
import { compared, promotedGaps } from "./completeness.ts";
import {
  FAILOVER_WARNINGS,
  lossesOf,
  mustBePromotable,
  Promotion,
  uncopiedOffsetTexts,
} from "./promotion.ts";
import {
  checkPermission,
  chosenTopics,
  mirrorName,
  noticeText,
  queryMirror,
  sendChange,
} from "./requests.ts";
import { STATUS_QUERY } from "./status.ts";

const MAX_NAMED = 10;
const MAX_WAIT_MS = 86_400_000;
const QUIET_MS = 2_000;
const WAIT_MS = 30_000;

const force = withDefault(
  boolean({ description: "Do not wait for the source, and report what may be missing." }),
  false,
);

const output = struct({
  topics: list(string(), { description: "The topics that became writable." }),
  compared,
  warnings,
});

function outputOf(promotion: Promotion) {
  return { topics: promotion.promoted, compared: promotion.compared, ...warningsOf(promotion.warnings) };
}

function writableText({ topics }: MirrorDescription): string {
  const names = firstOf(topics.map(({ name }) => name), MAX_NAMED);
  return topics.length === 0
    ? "no read-only topics"
    : `makes ${counted(topics.length, "topic")} writable: ${names}`;
}

export const promoteMirror = changeOperation({
  name: "promoteMirror",
  route: "POST /mirrors/{mirror}/promote",
  tag: "Mirrors",
  summary: "Stops mirroring topics, and makes them writable",
  description:
    "It waits until the source is quiet and everything is copied. It can be repeated, but not undone.",
  needs: [ClusterPermission.ALTER],
  isBodyOptional: true,
  input: {
    mirror: mirrorName,
    topics: optional(topicNames),
    force,
    quietMs: withDefault(
      integer({
        description: "How long the source must have had no writes.",
        minimum: 0,
        maximum: MAX_WAIT_MS,
      }),
      QUIET_MS,
    ),
    waitMs: withDefault(
      integer({
        description: "How long to wait for that before giving up.",
        minimum: 0,
        maximum: MAX_WAIT_MS,
      }),
      WAIT_MS,
    ),
  },
  output,
  async plan(cluster, { mirror: name, topics, ...options }) {
    chosenTopics(await queryMirror(cluster, name), topics);
    await checkPermission(cluster, name);
    const promotion = new Promotion(cluster, name, { ...options, topics: topics ?? null });
    const mirror = await promotion.query(STATUS_QUERY);
    if (!options.force) mustBePromotable(mirror);
    const losses = options.force
      ? [
        ...uncopiedOffsetTexts(mirror).map((text) =>
          mirror.state === "paused" ? `${text}; resume the mirror first if its source is reachable` : text
        ),
        ...lossesOf(mirror),
        ...promotedGaps(mirror),
        ...mirror.notices.filter(({ blocksPromotion }) => blocksPromotion).map(noticeText),
      ]
      : [];
    const change: Change = { action: "change", kind: "mirror", name, details: [writableText(mirror)] };
    const risk = losses.length > 0 &&
      { risk: "data", warning: [firstOf(losses, MAX_NAMED), ...FAILOVER_WARNINGS].join("; ") } as const;
    return {
      // The offsets in the warning keep changing while the source is written to.
      steps: [{
        ...step({ ...change, ...risk }, () => promotion.run()),
        pinnedChanges: [change],
        idInput: options,
      }],
      facts: promotion,
      output: () => outputOf(promotion),
    };
  },
});

export const deleteMirror = changeOperation({
  name: "deleteMirror",
  route: "DELETE /mirrors/{mirror}",
  tag: "Mirrors",
  summary: "Deletes a mirror and its credentials, and keeps its topics",
  description:
    "Topics that are still read-only are promoted first. Without `force`, an incomplete copy is refused.",
  needs: [ClusterPermission.ALTER],
  input: { mirror: mirrorName, force },
  output,
  async plan(cluster, { mirror: name, force: isForced }) {
    const { topics } = await queryMirror(cluster, name);
    const hasReadOnlyTopics = topics.some(({ state }) => state !== "promoted");
    await checkPermission(cluster, name);
    const force = isForced || !hasReadOnlyTopics;
    const times = force ? { quietMs: 0, waitMs: 0 } : { quietMs: QUIET_MS, waitMs: WAIT_MS };
    const promotion = new Promotion(cluster, name, { topics: null, force, ...times });
    const mirror = await promotion.query(force ? undefined : STATUS_QUERY);
    if (!force) mustBePromotable(mirror);
    const warning = isForced && hasReadOnlyTopics &&
      {
        warning:
          "this is a forced promotion: its topics keep their records, but never get those that are not copied yet",
      };
    const change: Change = {
      action: "delete",
      kind: "mirror",
      name,
      details: [writableText(mirror)],
      ...warning,
    };
    const remove = () => sendChange(cluster, { name, action: "delete" });
    return { steps: [step(change, [() => promotion.run(), remove])], output: () => outputOf(promotion) };
  },
});
