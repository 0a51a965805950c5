/**
 * A quiet connection sends its first TCP keep-alive probe after this time. The system's default of two hours comes too
 * late for NATs and load balancers, which forget a connection after a few minutes. Only the Bun and Node adapters set
 * it.
 */
export const KEEP_ALIVE_MS = 30_000;
