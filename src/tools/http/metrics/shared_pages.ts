/**
 * Shares one metrics page between concurrent requests. With thousands of partitions the page is expensive to build, and
 * monitors that poll too fast would only delay each other.
 *
 * Builds run one at a time. A finished page is not cached, and a request never joins a build that has already started.
 */

import type { MetricsFormat } from "../../../common/metrics/text.ts";
import type { PagePieces } from "./page.ts";

/** Returns whether the user who requests the metrics may describe a group. */
export type SeesGroup = (groupId: string) => boolean;
type WritePage = (format: MetricsFormat, seesGroup?: SeesGroup) => PagePieces | Promise<PagePieces>;

export class SharedPages {
  readonly #write: WritePage;
  /**
   * For each format, the build of the metrics page that is queued but has not started. A new request shares this build
   * instead of queuing another.
   */
  readonly #next = new Map<MetricsFormat, Promise<PagePieces>>();
  /** Settles when the most recently queued page build is complete. The next build waits for it. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(write: WritePage) {
    this.#write = write;
  }

  /** Returns a page whose build starts after this call, so that its data is current. */
  next(format: MetricsFormat): Promise<PagePieces> {
    const known = this.#next.get(format);
    if (known !== undefined) return known;
    const page = this.#enqueue(() => {
      this.#next.delete(format);
      return this.#write(format);
    });
    this.#next.set(format, page);
    return page;
  }

  /** Builds a separate, unshared page with only the groups that `seesGroup` accepts. */
  own(format: MetricsFormat, seesGroup: SeesGroup): Promise<PagePieces> {
    return this.#enqueue(() => this.#write(format, seesGroup));
  }

  #enqueue(write: () => PagePieces | Promise<PagePieces>): Promise<PagePieces> {
    const page = this.#last.then(write);
    this.#last = page.catch(() => {});
    return page;
  }
}
