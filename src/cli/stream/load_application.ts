/** Loads a user's file that declares streams, in the same way for `run`, `test` and `deploy`. */

import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import { bundleUserCode } from "../../common/platform/adapters/user_code/user_bundle.ts";
import { compileUserCode, userCalls } from "../../common/platform/adapters/user_code/user_code.ts";
import * as library from "../../stream/index.ts";
import { type Application, declared } from "../../stream/graph/application.ts";
import type { CliContext } from "../context.ts";

const LIBRARY = "sluice/stream";

/**
 * Checks that the file exists and has a supported text encoding, or throws {@link UsageError}. Then calls `bundle`, and
 * reports its errors as `CommandError`.
 */
async function bundled<T>(
  file: string,
  { platform: { disk }, process }: CliContext,
  bundle: (path: string) => Promise<T>,
): Promise<T> {
  if (!disk.exists(file)) throw new UsageError(`"${file}": there is no such file`);
  savedText(file, disk.readFile(file));
  try {
    return await bundle(process.absolutePath(file));
  } catch (error) {
    const reason = messageOf(error);
    const isNoValue = /is not exported by|No matching export/.test(reason);
    throw new CommandError([
      reason,
      ...(isNoValue ? ["Types are imported as in import { stream, type KStream }."] : []),
    ]);
  }
}

/**
 * Bundles the file and its imports into one module that can run on other machines. The module imports only
 * `sluice/stream` and built-in modules.
 */
export async function applicationText(file: string, context: CliContext): Promise<string> {
  const options = { provided: LIBRARY, providedText: null };
  return (await bundled(file, context, (path) => bundleUserCode(path, options))).code;
}

/**
 * Loads the streams that `file` declares. If `code` is given, that file is imported in place of `file`; it may hold the
 * bundle from {@link applicationText}.
 *
 * Throws `UsageError` if the file is missing or declares nothing, and `CommandError` if its code fails.
 */
export async function loadApplication(file: string, context: CliContext, code = file): Promise<Application> {
  const run = await bundled(
    code,
    context,
    (path) => compileUserCode(path, { name: LIBRARY, exports: library }),
  );
  let application: Application;
  try {
    application = await declared(run);
  } catch (error) {
    throw new CommandError([
      `${file}: ${messageOf(error).split("\n")[0]}`,
      ...(code === file ? callsIn(error) : []),
    ]);
  }
  if (application.nodes.length > 0) return application;
  throw new UsageError(
    `"${file}" declares no stream; import stream() from "${LIBRARY}" and call it in this file`,
  );
}

/** If an error was thrown in the user's code, adds its location in that code. Returns other errors unchanged. */
export function placed(error: unknown): unknown {
  const calls = error instanceof CommandError ? [] : callsIn(error);
  return calls.length === 0 ? error : new CommandError([messageOf(error).split("\n")[0]!, ...calls]);
}

/** Returns up to three stack frames of an error that are in the user's files, innermost first. */
export function callsIn(error: unknown): string[] {
  return userCalls(error instanceof Error ? error.stack ?? "" : "").slice(0, 3).map((call) => `  ${call}`);
}
