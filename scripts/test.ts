/** `deno task test [PATH...] [--filter NAME]`: runs the tests and ends with a plain line of counts. */

import { buildPackage } from "./build/package.ts";
import { runTests, summaryLine } from "./testing/run_tests.ts";

if (import.meta.main) {
  await buildPackage();
  const counts = await runTests(Deno.args);
  console.log(summaryLine(counts));
  Deno.exit(counts.failed > 0 ? 1 : 0);
}
