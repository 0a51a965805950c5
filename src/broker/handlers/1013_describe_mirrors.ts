/**
 * DescribeMirrors (1013, a Sluice extension): the state of the mirrors, which copy topics from other clusters. The
 * response names only the topics and groups that the user may describe.
 */

import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeMirrors, type MirrorNotice } from "../../protocol/own/mirrors.ts";
import { ClusterRight, GroupRight, TopicRight } from "../../security/acl/rights.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function describeMirrorsHandler(broker: BrokerContext): Handler {
  const { access, mirrors, metadata } = broker;
  return handler(describeMirrors, async (request, context) => {
    const described = mirrors.hasMirrors ? await (await mirrors.load()).describe(request) : [];
    const isVisible = (topic: string | null) =>
      topic === null || access.has(context, TopicRight.DESCRIBE, topic);
    // The notice about a hidden group stays, because a promotion must wait for that group too.
    const withoutHiddenGroup = (notice: MirrorNotice) =>
      notice.kind !== "group" || notice.name === "" || access.has(context, GroupRight.DESCRIBE, notice.name)
        ? notice
        : { ...notice, name: "(hidden)", reason: "its offsets may differ from the source's" };
    return {
      errorCode: ErrorCode.NONE,
      metadataOffset: metadata.image.offset,
      mirrors: described.map((mirror) => ({
        ...mirror,
        topics: mirror.topics.filter(({ name }) => isVisible(name)),
        partitions: mirror.partitions.filter(({ topic }) => isVisible(topic)),
        notices: mirror.notices.filter(({ topic }) => isVisible(topic)).map(withoutHiddenGroup),
      })),
    };
  }, { isOwn: true, needs: access.onCluster(ClusterRight.DESCRIBE) });
}
