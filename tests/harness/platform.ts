/** The platform of nodes and commands that run in the process of a test. */

import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { startChild } from "../../src/common/platform/adapters/process/children.ts";
import type { Platform } from "../../src/common/platform/platform.ts";

/** Helper processes are those of SLUICE_BINARY, if it is set. They start ten times as fast as the sources. */
export function testPlatform(): Platform {
  const binary = Deno.env.get("SLUICE_BINARY");
  if (binary === undefined) return denoPlatform();
  return {
    ...denoPlatform(),
    startHelper: (args, environment = {}) => startChild([binary, ...args], environment),
  };
}
