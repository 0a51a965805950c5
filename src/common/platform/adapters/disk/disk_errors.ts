/** Converts the errors of runtimes to {@link DiskError}. */

import { messageOf } from "../../../core/errors.ts";
import { DiskError, type DiskErrorCode } from "../../disk.ts";

const codeOf: Readonly<Record<string, DiskErrorCode>> = {
  ENOENT: "not-found",
  NotFound: "not-found",
  EEXIST: "exists",
  ENOTEMPTY: "exists",
  AlreadyExists: "exists",
  ENOSPC: "no-space",
  EDQUOT: "no-space",
  EMFILE: "too-many-files",
  ENFILE: "too-many-files",
  EACCES: "denied",
  EPERM: "denied",
  EROFS: "denied",
  PermissionDenied: "denied",
  NotCapable: "denied",
  ENOTDIR: "not-a-directory",
  NotADirectory: "not-a-directory",
};

/**
 * Creates the error for a failed `action` ("open", "write", ...) on `path`. The message has the action, the path and
 * the system's reason.
 */
export function diskError(action: string, path: string, cause: unknown): DiskError {
  if (cause instanceof DiskError) return cause;
  const { code, name } = Object(cause) as { code?: unknown; name?: unknown };
  const known = codeOf[String(code)] ?? codeOf[String(name)] ?? "io";
  // Strips the system call and the path from the message, because node:fs appends them and the result already names
  // both.
  const reason = messageOf(cause).replace(/, \w+ '.*$/s, "");
  return new DiskError(known, path, `${action} ${path}: ${reason}`);
}

/** Runs `task`, and converts its errors to a {@link DiskError} for `action` on `path`. */
export function onDisk<T>(action: string, path: string, task: () => T): T {
  try {
    return task();
  } catch (error) {
    throw diskError(action, path, error);
  }
}
