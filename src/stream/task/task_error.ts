/** Errors that are not the failure of a record: the task ends, and the record is not skipped. */

import { DatabaseError } from "../../platform/database.ts";

export class TaskError extends Error {
  override readonly name: string = "TaskError";
}

export function endsTask(error: unknown): boolean {
  return error instanceof TaskError || error instanceof DatabaseError;
}
