/** The same declarations, for programs that refer to this file by name. */

export * from "./index.cjs";
