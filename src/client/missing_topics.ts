/**
 * Detects deleted topics. A topic that is missing from one response may still exist, because a broker may learn about a
 * new topic late.
 */

import { ErrorCode } from "../common/protocol/error_codes.ts";
import type { MetadataResponse } from "../common/protocol/messages/03_metadata.ts";

/** A topic counts as deleted when it is missing from this many consecutive metadata responses. */
const MISSING_LIMIT = 5;

export class MissingTopics {
  /** For each topic, the number of consecutive metadata responses that reported it as unknown. */
  readonly #counts = new Map<string, number>();

  /**
   * Updates how many times in a row each topic was reported as unknown. Returns the topics that have reached
   * `MISSING_LIMIT`, and so count as deleted. Their counts then restart at 0.
   */
  update({ topics }: MetadataResponse): string[] {
    const deleted: string[] = [];
    for (const { name, errorCode } of topics) {
      if (name === null) continue;
      const count = (this.#counts.get(name) ?? 0) + 1;
      this.#counts.delete(name);
      if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
      if (count < MISSING_LIMIT) this.#counts.set(name, count);
      else deleted.push(name);
    }
    return deleted;
  }
}
