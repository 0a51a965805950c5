/**
 * DeletedTopics (1042, Sluice's own): lists, reads and purges the deleted topics that this broker keeps. A note has the
 * offsets of all groups, so reading needs ALTER on the cluster beside READ on the topic's name.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deletedTopics } from "../../../common/protocol/own/backups.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import { sizeOfReplicas } from "../replica/kept_topics.ts";
import { brokerApi } from "./declaration.ts";

const DONE = { errorCode: ErrorCode.NONE, topics: [], content: new Uint8Array(0) };

export const deletedTopicsApi = brokerApi(deletedTopics, {
  isOwn: true,
  serve: ({ access, keptTopics }) => async ({ action, topicId, partition, segment, position }, context) => {
    if (action === "list") {
      const visible = keptTopics.notes.filter(({ name }) =>
        access.has(context, TopicPermission.DESCRIBE, name)
      );
      const topics = visible.map((note) => {
        const replicas = keptTopics.replicasOf(note);
        return {
          ...note,
          expiresMs: note.deletedMs + keptTopics.keepMs,
          partitionCount: note.partitions.length,
          partitions: replicas.map(({ partition }) => partition),
          sizeBytes: sizeOfReplicas(replicas),
          replicaBrokers: [...new Set(note.partitions.flatMap(({ replicas }) => replicas))],
        };
      });
      const mayUndelete = access.has(context, ClusterPermission.ALTER);
      return { ...DONE, topics, roomBytes: mayUndelete ? keptTopics.roomBytes : 0 };
    }
    if (action !== "purge" && !access.allows(context, ClusterPermission.ALTER)) {
      return { ...DONE, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
    }
    const note = keptTopics.noteOf(topicId);
    if (note === undefined) return { ...DONE, errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
    if (
      !access.allows(context, action === "purge" ? TopicPermission.DELETE : TopicPermission.READ, note.name)
    ) {
      return { ...DONE, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
    switch (action) {
      case "describe":
        return {
          ...DONE,
          content: encodeUtf8(JSON.stringify({ ...note, replicas: keptTopics.replicasOf(note) })),
        };
      case "purge":
        keptTopics.purge(note, `${context.connection.principal.name} has purged it`);
        return DONE;
      case "measure":
      case "read":
        try {
          if (action === "measure") {
            const segments = await keptTopics.segmentsOf(note, partition);
            return { ...DONE, sizeBytes: sum(segments.map(({ sizeBytes }) => sizeBytes)) };
          }
          return {
            ...DONE,
            ...await keptTopics.read(note, { partition, segment, position: Number(position) }),
          };
        } catch (error) {
          if (!(error instanceof DiskError || error instanceof DecodeError || error instanceof StoreError)) {
            throw error;
          }
          return { ...DONE, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage: error.message };
        }
      default:
        return { ...DONE, errorCode: ErrorCode.INVALID_REQUEST };
    }
  },
});
