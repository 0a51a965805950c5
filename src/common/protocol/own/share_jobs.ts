/**
 * ShareJobs (1002) is a Sluice API that Kafka does not have. It asks the leader of a partition for the unfinished
 * records of a share group, or changes one of them. ApiVersions advertises this API only to Sluice's own clients.
 */

import { api, array, arrayOf, bytes, int16, int32, int64, message, string, uuid } from "../schema.ts";

/**
 * The states of a job, which is an unfinished record. A blocked one waits for an earlier record with its key, and a
 * failed one for its dead-letter record to be written.
 */
export const JOB_STATES = ["ready", "delayed", "blocked", "running", "retrying", "failed"] as const;
/** The states of a job that was delivered at least once. A broker finds these without reading the whole backlog. */
export const DELIVERED_STATES: readonly string[] = ["running", "retrying", "failed"];
export type JobState = (typeof JOB_STATES)[number];

const shareJobsRequest = message("ShareJobsRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    groupId: string("0+"),
    topicId: uuid("0+"),
    partition: int32("0+"),
    /** "list", "cancel" or "runNow". */
    action: string("0+"),
    /** The record to change, or the first offset to list. */
    offset: int64("0+"),
    maxJobs: int32("0+", { default: 1 }),
    /** The states to list; empty for all. */
    states: arrayOf(string, "0+"),
  },
});

const shareJobsResponse = message("ShareJobsResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+", default: null }),
    jobs: array("0+", {
      offset: int64("0+"),
      state: string("0+"),
      deliveryCount: int16("0+"),
      member: string("0+"),
      dueMs: int64("0+"),
      reason: string("0+", { nullable: "0+" }),
      /** The beginning of the record's key. */
      key: bytes("0+", { nullable: "0+" }),
      /** For the job at the requested offset: the limit that a change of it would exceed, if any. */
      limit: string("0+", { nullable: "0+", default: null, tag: 0 }),
    }),
    /** Where the list continues; -1 at its end. */
    nextOffset: int64("0+", { default: -1 }),
    /** At the end of the list: the number of later offsets, which an open transaction hides from the group. */
    hiddenOffsets: int64("0+", { default: 0 }),
  },
});

export const shareJobs = api(1002, "ShareJobs", shareJobsRequest, shareJobsResponse);
