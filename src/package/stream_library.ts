/** The package's entry point `sluice/stream`. It re-exports the stream library, and overrides `testStream`. */

import { emitRuntimeWarning } from "../platform/adapters/process/runtime_warning.ts";
import { startTest, type TestOptions } from "../stream/test_stream.ts";

export * from "../stream/index.ts";

/**
 * Like the library's `testStream`, but a warning from the test's `read` method becomes a runtime warning. It stays out
 * of the test's `warnings`, which a test may expect to be empty.
 */
export const testStream = (declare: () => unknown, options: TestOptions = {}) =>
  startTest(declare, options, emitRuntimeWarning);
