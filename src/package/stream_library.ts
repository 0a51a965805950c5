/** `sluice/stream` as the package has it. */

import { emitRuntimeWarning } from "../platform/adapters/process/runtime_warning.ts";
import { startTest, type TestOptions } from "../stream/test_stream.ts";

export * from "../stream/index.ts";

/** Prints the warning of `read`, because a test may expect the `warnings` of its program to be empty. */
export const testStream = (declare: () => unknown, options: TestOptions = {}) =>
  startTest(declare, options, emitRuntimeWarning);
