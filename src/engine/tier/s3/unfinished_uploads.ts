/**
 * Lists and aborts incomplete multipart uploads. The parts of such uploads appear in no other listing. A failure is
 * only logged, because many services and permission settings do not fully support this cleanup.
 */

import type { Logger } from "../../../common/core/logger.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { StoreError } from "../store/object_store.ts";
import type { S3Client } from "./s3_client.ts";
import { elementsIn, isResponse, sectionsIn } from "./xml.ts";

/** The listing of uploads gets only one attempt and a short timeout, because reads from remote storage wait for it. */
const LISTING = { tries: 1, timeoutMs: 5_000 };
/** How long the listing of uploads is paused after a failure. */
const PAUSE_MS = 3_600_000;

export interface HousekeepingParts {
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly clock: Clock;
}

export interface Upload {
  readonly key: string;
  readonly uploadId: string;
}

export class UnfinishedUploads {
  readonly #client: S3Client;
  readonly #parts: HousekeepingParts;
  #pausedUntilMs = -Infinity;

  constructor(client: S3Client, parts: HousekeepingParts) {
    this.#client = client;
    this.#parts = parts;
  }

  /**
   * Lists the unfinished uploads under `prefix`. Reads only the first page of the listing. That is enough, because the
   * caller aborts these uploads, and a later call then returns the next ones.
   */
  async list(prefix: string): Promise<Upload[]> {
    if (this.#isPaused) return [];
    try {
      const query = { uploads: "", prefix };
      const page = await this.#client.text({ method: "GET", key: "", query, ...LISTING });
      if (!isResponse(page, "ListMultipartUploadsResult")) {
        throw new StoreError(`cannot list uploads of ${prefix}: the response is not a listing`);
      }
      return sectionsIn(page, "Upload").flatMap((xml) => {
        const [key] = elementsIn(xml, "Key");
        const [uploadId] = elementsIn(xml, "UploadId");
        return key?.startsWith(prefix) && uploadId !== undefined ? [{ key, uploadId }] : [];
      });
    } catch (error) {
      this.#pause("list", error);
      return [];
    }
  }

  async abort({ key, uploadId }: Upload): Promise<void> {
    try {
      await this.#client.send({ method: "DELETE", key, query: { uploadId } });
    } catch (error) {
      // An upload that no longer exists is not an error. It may have been removed by a lifecycle rule of the bucket, or
      // by an earlier request whose response was lost.
      if (!(error instanceof StoreError && error.isMissing)) this.#pause("abort", error);
    }
  }

  get #isPaused(): boolean {
    return this.#parts.clock.monotonicMs() < this.#pausedUntilMs;
  }

  #pause(action: string, error: unknown): void {
    if (!(error instanceof StoreError)) throw error;
    if (this.#isPaused) return;
    this.#pausedUntilMs = this.#parts.clock.monotonicMs() + PAUSE_MS;
    const message = `failed to ${action} unfinished uploads in remote storage; retrying in an hour`;
    this.#parts.logger.warn(message, { reason: error.message });
  }
}
