/**
 * The APIs for mirrors (1011 to 1014). Kafka does not have them, and only Sluice's own clients are offered them.
 *
 * A mirror replicates topics from a source cluster into read-only local topics. Failover takes two actions: "seal" puts
 * topics into the state "promoting", and "promote" makes them writable. One broker, the coordinator of the mirror,
 * copies new topics, committed offsets and schemas.
 */

import { messageOf } from "../../core/errors.ts";
import {
  api,
  array,
  arrayOf,
  bool,
  bytes,
  type Decoded,
  type Encodable,
  int16,
  int32,
  int64,
  message,
  string,
  uuid,
} from "../schema.ts";

const FIRST_VERSION = { versions: "0", flexible: "0+" } as const;
const optionalText = string("0+", { nullable: "0+", default: null });
const optionalNames = arrayOf(string, "0+", { nullable: "0+", default: null });
const error = { errorCode: int16("0+"), errorMessage: optionalText };
const configs = array("0+", { name: string("0+"), value: string("0+") });

/** Things that a mirror does not copy, or has failed to copy. */
const notices = array("0+", {
  /** "topic", "group" or "schemas". */
  kind: string("0+"),
  /** Empty if the notice is about all things of its kind. */
  name: string("0+"),
  /** The topic that the notice concerns, if it is only one. */
  topic: optionalText,
  /** See {@link withCause}. */
  reason: string("0+"),
  /** Whether a promotion must wait until the notice is gone. */
  blocksPromotion: bool("0+"),
  /** Whether the mirror has left the item out, and works otherwise. Waiting does not remove such a notice. */
  isSkipped: bool("0+", { default: false, tag: 0 }),
});

/**
 * Each purpose includes the work of those before it. "status" is the periodic comparison, "verify" also reads the known
 * schemas again, and "promote" also checks that the source's consumers have stopped.
 */
export type SyncPurpose = "status" | "verify" | "promote";

export type MirrorAction = "create" | "alter" | "pause" | "resume" | "seal" | "promote" | "delete";

/**
 * AlterMirror (1011): a user's change of a mirror. A broker checks the source, and forwards the request to the
 * controller.
 */
export const alterMirror = api(
  1011,
  "AlterMirror",
  message("AlterMirrorRequest", {
    ...FIRST_VERSION,
    fields: {
      name: string("0+"),
      /** A {@link MirrorAction}. */
      action: string("0+"),
      validateOnly: bool("0+", { default: false }),
      /** The address and `clientConfigs` change together, so that stored secrets never go to another address. */
      source: optionalText,
      clientConfigs: configs,
      /** Set by the forwarding broker. */
      sourceClusterId: optionalText,
      /** Patterns; for "seal" and "promote", topic names. Null, like -1 below, keeps the setting. */
      topics: optionalNames,
      groups: optionalNames,
      fromMs: int64("0+", { default: -1 }),
      bytesPerSecond: int64("0+", { default: -1 }),
      /** For "seal": whether the mirror stops adding topics. `topics` must then list all its unpromoted topics. */
      isFinal: bool("0+", { default: false }),
      /** Patterns of the topics that follow the source's start offset. */
      followTrims: arrayOf(string, "0+", { nullable: "0+", default: null, tag: 0 }),
      /** For the "seal" of a forced promotion: the offsets from which the source's records may be missing. */
      failoverOffsets: array(
        "0+",
        { topic: string("0+"), partition: int32("0+"), offset: int64("0+") },
        { tag: 1 },
      ),
      /** For any other "seal": the offsets up to which the source was mirrored. */
      endOffsets: array(
        "0+",
        { topic: string("0+"), partition: int32("0+"), offset: int64("0+") },
        { tag: 2 },
      ),
    },
  }),
  message("AlterMirrorResponse", {
    ...FIRST_VERSION,
    fields: {
      ...error,
      /** For a request with a source: the topics that would be mirrored. */
      topics: arrayOf(string, "0+"),
      notices,
    },
  }),
);

/** UpdateMirror (1012): a broker tells the controller what it has found at the source. */
export const updateMirror = api(
  1012,
  "UpdateMirror",
  message("UpdateMirrorRequest", {
    ...FIRST_VERSION,
    fields: {
      name: string("0+"),
      topics: array("0+", {
        name: string("0+"),
        sourceTopicId: uuid("0+"),
        /** One for each partition of the source. Those of existing partitions are ignored. */
        startOffsets: arrayOf(int64, "0+"),
        configs,
      }),
      partitions: array("0+", {
        topicId: uuid("0+"),
        partition: int32("0+"),
        leaderEpoch: int32("0+"),
        stopReason: optionalText,
        missedFrom: int64("0+", { default: -1 }),
        missedTo: int64("0+", { default: -1 }),
        /** Below this offset, the source's log had gaps when it was copied. They may have held tombstones. */
        lateTo: int64("0+", { default: -1, tag: 0 }),
        /** Up to this offset, a comparison has found the same keys on both sides. */
        comparedTo: int64("0+", { default: -1, tag: 1 }),
      }),
    },
  }),
  message("UpdateMirrorResponse", {
    ...FIRST_VERSION,
    fields: { ...error, refusedTopics: array("0+", { name: string("0+"), reason: string("0+") }) },
  }),
);

/** DescribeMirrors (1013): the settings of mirrors, and the progress of the partitions that one broker leads. */
export const describeMirrors = api(
  1013,
  "DescribeMirrors",
  message("DescribeMirrorsRequest", {
    ...FIRST_VERSION,
    fields: {
      /** Null for all mirrors. */
      name: optionalText,
      /** How long to wait for current end offsets from the source. With 0, the last known ones are returned. */
      sourceTimeoutMs: int32("0+", { default: 0 }),
      /** Whether the coordinator also copies topics, committed offsets and schemas within that time. */
      synchronize: bool("0+", { default: false }),
      /** For `synchronize`: a {@link SyncPurpose}. */
      purpose: string("0+", { default: "promote", tag: 0 }),
      /** Requests only the `owners` of these topics, which needs DESCRIBE on them instead of on the cluster. */
      ownersOf: arrayOf(string, "0+", { nullable: "0+", default: null, tag: 1 }),
    },
  }),
  message("DescribeMirrorsResponse", {
    ...FIRST_VERSION,
    fields: {
      ...error,
      metadataOffset: int64("0+", { default: -1 }),
      mirrors: array("0+", {
        name: string("0+"),
        state: string("0+"),
        source: string("0+"),
        registry: optionalText,
        /** The names only; the values are never returned. */
        clientConfigs: arrayOf(string, "0+"),
        topicPatterns: arrayOf(string, "0+"),
        groupPatterns: arrayOf(string, "0+"),
        fromMs: int64("0+"),
        bytesPerSecond: int64("0+"),
        /** Whether this broker is the coordinator, and has finished the requested synchronization. */
        isSynchronized: bool("0+"),
        notices,
        topics: array("0+", {
          name: string("0+"),
          state: string("0+"),
          partitionCount: int32("0+"),
          /** After a forced promotion: the offsets from which the source's records may be missing. */
          failoverOffsets: array("0+", { partition: int32("0+"), offset: int64("0+") }, { tag: 0 }),
        }),
        partitions: array("0+", {
          topic: string("0+"),
          partition: int32("0+"),
          /** The topic's state, or "stopped", or "sealed" when a promoting partition is ready for producers. */
          state: string("0+"),
          /** The high watermark. */
          endOffset: int64("0+"),
          /** -1 if it is unknown, as in the next two fields. */
          sourceEndOffset: int64("0+"),
          lag: int64("0+"),
          lagMs: int64("0+"),
          /** Whether all in-sync replicas have everything that the source had during this request. */
          isCaughtUp: bool("0+"),
          openTransactions: int32("0+"),
          problem: optionalText,
          missed: array("0+", { from: int64("0+"), to: int64("0+") }),
          /** The offset at which the mirror has begun to copy. */
          firstOffset: int64("0+", { default: 0, tag: 0 }),
          /** Why the partition may keep records that no longer hold at the source. */
          doubt: string("0+", { nullable: "0+", default: null, tag: 1 }),
        }),
        /** Patterns of the topics that follow the source's start offset. */
        followTrims: arrayOf(string, "0+", { tag: 0 }),
        /** How many topics the coordinator has last compared; -1 if unknown, as in the next four fields. */
        comparedTopics: int32("0+", { default: -1, tag: 1 }),
        /** The compared groups that have offsets in mirrored topics. */
        comparedGroups: int32("0+", { default: -1, tag: 2 }),
        /** The compared schema ids. */
        comparedSchemas: int32("0+", { default: -1, tag: 3 }),
        /** The bytes per second that this broker has recently copied. */
        copyRate: int64("0+", { default: -1, tag: 4 }),
        /** The estimated time until the partitions of this broker have no lag. */
        remainingMs: int64("0+", { default: -1, tag: 5 }),
        /** From the coordinator: the partitions whose log start offsets differ between the two clusters. */
        startOffsets: array(
          "0+",
          { topic: string("0+"), partition: int32("0+"), local: int64("0+"), source: int64("0+") },
          { tag: 6 },
        ),
        /** For `synchronize`, from the coordinator: the partitions of the topics that are no longer copied. */
        promoted: array(
          "0+",
          {
            topic: string("0+"),
            partition: int32("0+"),
            /** "complete", "missing" or "unknown". */
            result: string("0+"),
            /** See {@link withCause}. */
            reason: string("0+"),
          },
          { tag: 7 },
        ),
      }),
      /** For `ownersOf`: the topics that belong to a mirror. */
      owners: array("0+", { topic: string("0+"), mirror: string("0+"), state: string("0+") }, { tag: 0 }),
    },
  }),
);

/** FetchMirrorSource (1014): reads committed records of a mirrored topic from its source, for verification. */
export const fetchMirrorSource = api(
  1014,
  "FetchMirrorSource",
  message("FetchMirrorSourceRequest", {
    ...FIRST_VERSION,
    fields: {
      topic: string("0+"),
      partition: int32("0+"),
      /** -1 requests only the start offset and the last stable offset, as `startOffset` and `nextOffset`. */
      offset: int64("0+"),
    },
  }),
  message("FetchMirrorSourceResponse", {
    ...FIRST_VERSION,
    fields: {
      ...error,
      startOffset: int64("0+", { default: -1 }),
      nextOffset: int64("0+", { default: -1 }),
      /** Without markers and aborted batches. */
      batches: bytes("0+", { nullable: "0+", default: null }),
    },
  }),
);

export type AlterMirrorRequest = Decoded<typeof alterMirror.request>;
export type UpdateMirrorRequest = Decoded<typeof updateMirror.request>;
export type DescribeMirrorsRequest = Decoded<typeof describeMirrors.request>;
export type FetchMirrorSourceRequest = Decoded<typeof fetchMirrorSource.request>;
export type FetchMirrorSourceResponse = Encodable<typeof fetchMirrorSource.response>;
export type MirrorDescription = Decoded<typeof describeMirrors.response>["mirrors"][number];
export type MirrorNotice = MirrorDescription["notices"][number];
export type PromotedPartition = MirrorDescription["promoted"][number];
export type PartitionProgress = MirrorDescription["partitions"][number];

/** Whether a notice means that copying fails. A skipped item does not, nor does a group that consumes in this cluster. */
export function isFailure({ kind, topic, blocksPromotion, isSkipped }: MirrorNotice): boolean {
  return blocksPromotion && !isSkipped && (kind !== "group" || topic === null);
}

export const CAUSE_SEPARATOR = ": ";

/**
 * Builds the text of a problem or notice. `summary` must name no resource and no detail of the source. The cause may
 * name anything, so brokers remove it for users who may not see it.
 */
export function withCause(summary: string, cause: unknown): string {
  return summary + CAUSE_SEPARATOR + messageOf(cause);
}

/** The `doubt` of a partition whose comparison has no result. That is normal during the first copy. */
export const UNCOMPARED_GAP =
  "it has skipped source offsets, and no comparison has yet ruled out that it may keep deleted keys";
