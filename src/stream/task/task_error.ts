/** Errors that end the whole task. Unlike other errors, they never cause the current record to be skipped. */

import { DatabaseError } from "../../common/platform/database.ts";

export class TaskError extends Error {
  override readonly name: string = "TaskError";
}

export function endsTask(error: unknown): boolean {
  return error instanceof TaskError || error instanceof DatabaseError;
}
