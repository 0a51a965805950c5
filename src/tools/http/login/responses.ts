/** Helpers for the responses of HTTP authentication, to browsers and to programs. */

import { pathOf } from "../origin/url.ts";
import { Problem, type ProblemStatus } from "../../admin/problem.ts";
import { problemResponse } from "../problem_response.ts";
import type { HttpRequest } from "../../../common/platform/http_messages.ts";

/** Builds an error response that must not be cached. */
export function refusal({ url }: HttpRequest, status: ProblemStatus, detail: string): Response {
  return problemResponse(
    new Problem(status, detail, { headers: { "cache-control": "no-store" } }),
    pathOf(url),
  );
}

/** Whether a browser will show the response to a person. */
export function wantsPage({ method, headers }: HttpRequest): boolean {
  return method === "GET" && (headers.get("accept") ?? "").includes("text/html");
}

/** Converts an absolute path into one that is relative to the request, because a proxy may have added a prefix. */
export function relativePath(request: HttpRequest, path: string): string {
  const depth = pathOf(request.url).split("/").length - 2;
  return `${depth === 0 ? "./" : "../".repeat(depth)}${path.slice(1)}`;
}
