/** Errors that end the task instead of failing a single record. The record is not skipped. */

import { DatabaseError } from "../../platform/database.ts";

export class TaskError extends Error {
  override readonly name: string = "TaskError";
}

export function endsTask(error: unknown): boolean {
  return error instanceof TaskError || error instanceof DatabaseError;
}
