/** The address of a schema registry, as people type it. */

import { UsageError } from "../../../core/errors.ts";

/** Without the slash at its end. */
export function parseUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(
      `"${text}" is not the address of a registry; wanted one such as http://127.0.0.1:8080`,
    );
  }
  if (url.username !== "" || url.password !== "") {
    throw new UsageError("everybody on this machine can read a password in an address; wanted --user NAME");
  }
  return url.origin + url.pathname.replace(/\/+$/, "");
}
