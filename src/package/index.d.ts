/** Re-exports the package's type declarations, for programs that refer to this file by name. */

export * from "./index.cjs";
