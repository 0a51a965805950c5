/** Error responses as `application/problem+json` (RFC 9457). */

import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { HttpRequest } from "../../common/platform/http_messages.ts";
import { type Problem, problemBody, problemOf } from "../admin/problem.ts";
import { jsonText } from "./json.ts";
import { pathOf } from "./origin/url.ts";

export const PROBLEM_TYPE = "application/problem+json";

/** Builds the HTTP response for a problem. `instance` is the requested path. */
export function problemResponse(problem: Problem, instance: string): Response {
  const { status, facts } = problem;
  const retryAfterS = facts.retryAfterS ?? (status === 503 || status === 429 ? 1 : undefined);
  return new Response(jsonText(problemBody(problem, instance)), {
    status,
    headers: {
      "content-type": PROBLEM_TYPE,
      ...(retryAfterS === undefined ? {} : { "retry-after": String(retryAfterS) }),
      ...facts.headers,
    },
  });
}

/** Converts the error of a request. An internal error is logged, because its response has no details. */
export function loggedProblem(error: unknown, { method, url }: HttpRequest, logger: Logger): Problem {
  const problem = problemOf(error);
  if (problem.status === 500) {
    const stack = error instanceof Error ? error.stack : undefined;
    logger.error("an HTTP request failed", { method, path: pathOf(url), reason: messageOf(error), stack });
  }
  return problem;
}
