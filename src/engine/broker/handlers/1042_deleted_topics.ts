/**
 * DeletedTopics (1042, Sluice's own): lists, describes and purges the deleted topics that this broker keeps. A note has
 * the offsets of all groups, so it needs ALTER on the cluster beside READ on the topic's name.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deletedTopics } from "../../../common/protocol/own/deleted_topics.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { sizeOfReplicas } from "../replica/kept_topics.ts";
import { brokerApi } from "./declaration.ts";

const DONE = { errorCode: ErrorCode.NONE, topics: [], content: new Uint8Array(0) };

export const deletedTopicsApi = brokerApi(deletedTopics, {
  isOwn: true,
  audit: {
    deletesData: true,
    isChange: ({ action }) => action === "purge",
    resources: ({ topicId }, response) => succeeded([response], () => `purge ${topicId}`),
  },
  serve: ({ access, keptTopics, metadata }) => async ({ action, topicId }, context) => {
    await metadata.whenCaughtUp();
    if (action === "list") {
      const visible = keptTopics.notes.filter(({ name }) =>
        access.has(context, TopicPermission.DESCRIBE, name)
      );
      const topics = visible.map((note) => {
        const replicas = keptTopics.replicasOf(note);
        return {
          ...note,
          isBack: keptTopics.isBack(note),
          expiresMs: note.deletedMs + keptTopics.keepMs,
          partitionCount: note.partitions.length,
          partitions: replicas.map(({ partition }) => partition),
          sizeBytes: sizeOfReplicas(replicas),
          replicaBrokers: [...new Set(note.partitions.flatMap(({ replicas }) => replicas))],
        };
      });
      return { ...DONE, topics };
    }
    if (action !== "purge" && !access.allows(context, ClusterPermission.ALTER)) {
      return { ...DONE, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
    }
    const note = keptTopics.noteOf(topicId as Uuid);
    if (note === undefined) return { ...DONE, errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
    if (
      !access.allows(context, action === "purge" ? TopicPermission.DELETE : TopicPermission.READ, note.name)
    ) {
      return { ...DONE, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
    switch (action) {
      case "describe":
        try {
          return { ...DONE, content: encodeUtf8(JSON.stringify(await keptTopics.describe(note))) };
        } catch (error) {
          if (!(error instanceof DiskError)) throw error;
          return { ...DONE, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage: error.message };
        }
      case "purge":
        if (keptTopics.isBack(note)) {
          return {
            ...DONE,
            errorCode: ErrorCode.TOPIC_ALREADY_EXISTS,
            errorMessage: "it has been undeleted",
          };
        }
        keptTopics.purge(note, `${context.connection.principal.name} has purged it`);
        return DONE;
      case "finish":
        if (!keptTopics.isBack(note)) return { ...DONE, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
        await keptTopics.finish(note);
        return DONE;
      default:
        return { ...DONE, errorCode: ErrorCode.INVALID_REQUEST };
    }
  },
});
