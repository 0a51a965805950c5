/**
 * Types that let a handler check further permissions of a request's sender, beyond the permissions that the route
 * declares.
 */

import type { Caller } from "../admin/operation.ts";
import type { HttpRequestInfo } from "../platform/http.ts";

export { anybody } from "../admin/operation.ts";

/** The user who sent an HTTP request. If a permission is missing, `demand` throws a `Problem` with status 403. */
export interface Sender extends Caller {
  /** Throws a `Problem` if the sender has read-only access. Such a sender may only preview changes with a dry run. */
  demandChange?(): void;
}

/** The context of a request. If `sender` is missing, the sender is {@link anybody}. */
export interface SentInfo extends HttpRequestInfo {
  readonly sender?: Sender;
}

/** Handles a request with the permissions of its sender. */
export type SentHandler = (request: Request, info: SentInfo) => Response | Promise<Response>;
