/** The address of a schema registry, as people type it. */

import { UsageError } from "../../core/errors.ts";

/** Validates a registry URL, and returns it without a trailing slash. */
export function parseUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(
      `invalid registry URL "${text}"; expected a URL such as http://127.0.0.1:8080`,
    );
  }
  if (url.username !== "" || url.password !== "") {
    throw new UsageError(
      "credentials are not allowed in the registry URL, because all users of this machine can see them; " +
        "use --user NAME",
    );
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}
