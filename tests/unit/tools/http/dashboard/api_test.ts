/** The paths of the dashboard's requests. */

import assert from "node:assert/strict";
import { here, path, request } from "../../../../../src/tools/http/dashboard/client/api.ts";

Deno.test("names with special characters are URL-encoded in request paths, and an empty name, . or .. is refused with status 400", async () => {
  const addressOf = (group: string) => `${path("consumer-groups", group, "topics", "t")}?plan=true`;
  for (const group of ["a/b", "...", "%2e%2e", "a\\..", "?#", " ", "\0"]) {
    const { pathname } = new URL(here(addressOf(group)), "http://127.0.0.1/");
    assert.deepEqual(pathname.split("/").map(decodeURIComponent), [
      "",
      "consumer-groups",
      group,
      "topics",
      "t",
    ]);
  }
  for (const group of ["", ".", ".."]) {
    await assert.rejects(request("DELETE", addressOf(group)), {
      status: 400,
      message: /^invalid name "\.*"/,
    });
  }
});
