/** Re-exports `index.cjs`, for programs that import `index.js` by its path. */

export { startBroker } from "./index.cjs";
