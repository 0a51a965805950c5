import assert from "node:assert/strict";
import { onAllInterfaces } from "../../../../../src/common/platform/adapters/network/all_interfaces.ts";
import {
  listenError,
  systemError,
} from "../../../../../src/common/platform/adapters/network/network_errors.ts";

Deno.test("a listener without a host uses IPv4 if the kernel has no IPv6", () => {
  const bound = onAllInterfaces((host) => {
    if (host === "::") throw listenError({ host, port: 1 }, systemError("EAFNOSUPPORT"));
    return host;
  });
  assert.equal(bound, "0.0.0.0");
});
