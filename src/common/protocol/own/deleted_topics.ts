/** Sluice's APIs that list, purge and undelete the topics that brokers keep after a deletion. */

import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import {
  api,
  array,
  arrayOf,
  bool,
  bytes,
  type Decoded,
  int16,
  int32,
  int64,
  long,
  message,
  string,
  uuid,
} from "../schema.ts";

const deletedTopicsRequest = message("DeletedTopicsRequest", {
  versions: "0-1",
  flexible: "0+",
  fields: {
    /**
     * "list" returns the topics that the client may describe. The other actions are for `topicId`: "describe" returns
     * its note, "purge" frees its space, and "finish" removes the note of a topic that is back.
     */
    action: string("0+"),
    topicId: uuid("0+", { default: ZERO_UUID }),
    partition: int32("0", { default: 0 }),
    segment: int32("0", { default: 0 }),
    position: int64("0", { default: 0 }),
  },
});

const deletedTopicsResponse = message("DeletedTopicsResponse", {
  versions: "0-1",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+", default: null }),
    topics: array("0+", {
      name: string("0+"),
      topicId: uuid("0+"),
      deletedMs: int64("0+"),
      expiresMs: int64("0+"),
      partitionCount: int32("0+"),
      /** The partitions of which this broker keeps a replica, and their size. */
      partitions: arrayOf(int32, "0+"),
      sizeBytes: int64("0+"),
      /** The brokers that had a replica at the deletion. */
      replicaBrokers: arrayOf(int32, "0+"),
      /** Whether an undelete has created the topic again, and has not finished. */
      isBack: bool("1+", { default: false }),
    }),
    roomBytes: int64("0", { default: 0 }),
    sizeBytes: int64("0", { default: 0 }),
    /** For "describe": a `DeletedTopicNote` as JSON. */
    content: bytes("0+"),
    segment: int32("0", { default: -1 }),
    position: int64("0", { default: 0 }),
  },
});

/** DeletedTopics (1042) gives access to the deleted topics that one broker keeps. */
export const deletedTopics = api(1042, "DeletedTopics", deletedTopicsRequest, deletedTopicsResponse);

const undeleteTopicRequest = message("UndeleteTopicRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    name: string("0+"),
    topicId: uuid("0+"),
    /** The leader epoch of the topic's last undelete; 0 if there was none. */
    undeletedEpoch: int32("0+"),
    /** The highest leader epoch that any partition has had. */
    leaderEpoch: int32("0+"),
    replicationFactor: int16("0+"),
    hasAutomaticFactor: bool("0+"),
    configs: array("0+", { name: string("0+"), value: string("0+") }),
    /** The state of each partition at the deletion. */
    partitions: array("0+", {
      replicas: arrayOf(int32, "0+"),
      /** The replicas that were in sync and have kept their logs. The first one becomes the leader. */
      complete: arrayOf(int32, "0+"),
      partitionEpoch: int32("0+"),
    }),
    validateOnly: bool("0+", { default: false }),
  },
});

const undeleteTopicResponse = message("UndeleteTopicResponse", {
  versions: "0",
  flexible: "0+",
  fields: { errorCode: int16("0+"), errorMessage: string("0+", { nullable: "0+", default: null }) },
});

/** UndeleteTopic (1043) creates a deleted topic again with its id. A broker forwards it to the controller. */
export const undeleteTopic = api(1043, "UndeleteTopic", undeleteTopicRequest, undeleteTopicResponse);

export type UndeleteTopicRequest = Decoded<typeof undeleteTopicRequest>;

const restoreOffsetsRequest = message("RestoreOffsetsRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    groupId: string("0+"),
    /** The name that the topic gets. */
    topic: string("0+"),
    topicId: uuid("0+"),
    /** As in UndeleteTopic. */
    undeletedEpoch: int32("0+"),
    offsets: array("0+", { partition: int32("0+"), offset: long("0+"), metadata: string("0+") }),
  },
});

const restoreOffsetsResponse = message("RestoreOffsetsResponse", {
  versions: "0",
  flexible: "0+",
  fields: { errorCode: int16("0+") },
});

/** RestoreOffsets (1044) gives a group its offsets in a topic that is about to be undeleted. */
export const restoreOffsets = api(1044, "RestoreOffsets", restoreOffsetsRequest, restoreOffsetsResponse);

export type RestoreOffsetsRequest = Decoded<typeof restoreOffsetsRequest>;
