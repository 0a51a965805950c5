/**
 * Removes from the description of a mirror what one user may not see. Names of topics, groups and subjects need
 * DESCRIBE on them. The cause of an error may quote the source's hosts, users and responses, so it needs ALTER on the
 * cluster, like the mirror's settings.
 */

import {
  CAUSE_SEPARATOR,
  type MirrorDescription,
  type MirrorNotice,
} from "../../common/protocol/own/mirrors.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
} from "../../common/security/acl/permissions.ts";
import type { Access } from "../../engine/server/access/access.ts";
import type { RequestContext } from "../../engine/server/handlers.ts";
import type { MetadataCache } from "../../engine/broker/metadata/metadata_cache.ts";

export const HIDDEN = "(hidden)";

/** The schema subjects that a mirror's texts may name, each with the topic whose ACLs apply to it. */
export type SubjectTopics = ReadonlyMap<string, string>;

interface Viewer {
  has(permission: Permission, name?: string): boolean;
  /** All topics of this cluster. */
  readonly topics: Iterable<string>;
  readonly subjects: SubjectTopics;
}

export function visibilityFor(
  { access, metadata }: { readonly access: Access; readonly metadata: MetadataCache },
  context: RequestContext,
  { subjects }: Pick<Viewer, "subjects">,
): MirrorVisibility {
  return new MirrorVisibility({
    has: (permission, name) => access.has(context, permission, name),
    topics: metadata.image.topics.byName.keys(),
    subjects,
  });
}

class MirrorVisibility {
  readonly #viewer: Viewer;
  readonly #mayAlter: boolean;
  #hiddenNames: readonly string[] | undefined;

  constructor(viewer: Viewer) {
    this.#viewer = viewer;
    this.#mayAlter = viewer.has(ClusterPermission.ALTER);
  }

  description(mirror: MirrorDescription): MirrorDescription {
    const topics = mirror.topics.filter(({ name }) => this.#seesTopic(name));
    // A comparison without the hidden topics must not count as complete.
    const hidesMirrored = mirror.isSynchronized &&
      mirror.topics.some(({ name, state }) => state !== "promoted" && !this.#seesTopic(name));
    const hidesGap = mirror.promoted.some(({ topic, result }) =>
      result !== "complete" && !this.#seesTopic(topic)
    );
    const uncompared = hidesMirrored || hidesGap
      ? [hiddenNotice({ kind: "topic", topic: HIDDEN, blocksPromotion: true, isSkipped: true })]
      : [];
    return {
      ...mirror,
      topicPatterns: this.#patterns(mirror.topicPatterns, TopicPermission.DESCRIBE),
      groupPatterns: this.#patterns(mirror.groupPatterns, GroupPermission.DESCRIBE),
      followTrims: this.#patterns(mirror.followTrims, TopicPermission.DESCRIBE),
      topics,
      partitions: mirror.partitions.filter(({ topic }) => this.#seesTopic(topic)).map((one) => ({
        ...one,
        problem: one.problem && this.#text(one.problem),
        doubt: one.doubt && this.#text(one.doubt),
      })),
      startOffsets: mirror.startOffsets.filter(({ topic }) => this.#seesTopic(topic)),
      promoted: mirror.promoted.filter(({ topic }) => this.#seesTopic(topic))
        .map((one) => ({ ...one, reason: this.#text(one.reason) })),
      notices: [...this.notices(mirror.notices), ...uncompared],
    };
  }

  /** A notice about a hidden resource stays without its name, because a promotion must wait for that resource too. */
  notices(notices: readonly MirrorNotice[]): MirrorNotice[] {
    return notices.flatMap((notice) => {
      if (notice.topic !== null && !this.#seesTopic(notice.topic)) {
        return notice.blocksPromotion ? hiddenNotice({ ...notice, topic: HIDDEN }) : [];
      }
      return this.#seesName(notice) ? { ...notice, reason: this.#text(notice.reason) } : hiddenNotice(notice);
    });
  }

  #seesTopic(name: string): boolean {
    return this.#viewer.has(TopicPermission.DESCRIBE, name);
  }

  #seesName({ kind, name }: MirrorNotice): boolean {
    if (name === "") return true;
    if (kind === "group") return this.#viewer.has(GroupPermission.DESCRIBE, name);
    const topic = kind === "schemas" ? this.#viewer.subjects.get(name) : name;
    return topic !== undefined && this.#seesTopic(topic);
  }

  /** A pattern without a wildcard is a name. A user who may change the patterns needs all of them. */
  #patterns(patterns: readonly string[], permission: Permission): string[] {
    return patterns.map((one) =>
      this.#mayAlter || one.includes("*") || this.#viewer.has(permission, one) ? one : HIDDEN
    );
  }

  #text(text: string): string {
    const at = text.indexOf(CAUSE_SEPARATOR);
    if (at < 0 || (this.#mayAlter && !this.#hasHiddenName(text.slice(at)))) return text;
    return `${text.slice(0, at)} (this user may not see the cause)`;
  }

  #hasHiddenName(text: string): boolean {
    const { topics, subjects } = this.#viewer;
    this.#hiddenNames ??= [...topics, ...subjects.values()].filter((name) => !this.#seesTopic(name));
    return this.#hiddenNames.some((name) => text.includes(name));
  }
}

function hiddenNotice(notice: Omit<MirrorNotice, "name" | "reason">): MirrorNotice {
  return {
    ...notice,
    name: HIDDEN,
    reason: "it may differ from the source, and this user may not describe it",
  };
}
