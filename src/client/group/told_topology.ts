/**
 * Reads the topology of a stream application from the assignments of its consumer group.
 *
 * The group leader writes the topology into the user data of one member's assignment. Any client can read that data by
 * describing the group. Groups that are not stream applications use the user data for other purposes.
 */

import { decodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { userDataOf } from "./consumer_protocol.ts";

/** The topology field of the JSON user data that the stream assignor sends to a member. */
export interface ToldTopology {
  readonly topology?: string;
}

/** Finds the topology text in the assignments of a group; null if no assignment contains it. */
export function topologyIn(assignments: readonly Uint8Array[]): string | null {
  for (const assignment of assignments) {
    try {
      const data = userDataOf(assignment);
      const { topology } = (data && JSON.parse(decodeUtf8(data, 0, data.length)) || {}) as ToldTopology;
      if (typeof topology === "string") return topology;
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof DecodeError)) throw error;
    }
  }
  return null;
}
