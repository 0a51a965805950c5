/**
 * Finds the topics that match a consumer group member's subscription pattern (KIP-848). Only topics that the member may
 * describe are considered.
 */

import { mapSteps, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { Access } from "../../server/access/access.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { type Matcher, matcherOf } from "../../../common/core/text/patterns.ts";

interface PatternParts {
  readonly access: Access;
  readonly metadata: MetadataCache;
}

export interface InvalidPattern {
  readonly pattern: string;
  readonly problem: string;
}

/**
 * Returns, for each pattern, the sorted names of the matching topics. If any pattern is invalid, returns the first
 * invalid pattern instead.
 */
export function* matchTopics(
  broker: PatternParts,
  patterns: readonly string[],
  context: RequestContext,
): Steps<ReadonlyMap<string, readonly string[]> | InvalidPattern> {
  if (patterns.length === 0) return new Map();
  const matchers: (readonly [string, Matcher])[] = [];
  for (const pattern of patterns) {
    const matcher = yield* waitFor(matcherOf(pattern));
    if (typeof matcher !== "function") return { pattern, ...matcher };
    matchers.push([pattern, matcher]);
  }
  const names = [...broker.metadata.image.topics.byName.keys()].sort();
  const matching = yield* mapSteps(names, (name) => {
    const found = matchers.filter(([, matches]) => matches(name)).map(([pattern]) => pattern);
    return found.length > 0 && broker.access.has(context, TopicPermission.DESCRIBE, name) ? found : [];
  });
  return new Map(patterns.map((pattern) => [
    pattern,
    names.filter((_, index) => matching[index]!.includes(pattern)),
  ]));
}
