/** Error responses as `application/problem+json` (RFC 9457). */

import { type Problem, problemBody } from "../admin/problem.ts";
import { jsonText } from "./json.ts";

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
