/** Debugging aids that cost time: only tests and simulations enable them. */

export const debugging = {
  /**
   * Whether to overwrite a request's buffer as soon as it may be reused, so that code that still reads it fails at
   * once. `SLUICE_DEBUG=requests` enables this in a broker process.
   */
  overwritesRequests: false,
};
