/** Debugging aids that cost time: only tests and simulations enable them. */

export const debugging = {
  /**
   * Whether to overwrite a request's buffer as soon as the buffer may be reused. Any code that still reads the buffer
   * then fails at once, and so does code that changes the default values that requests share.
   * `SLUICE_DEBUG=requests` enables this in a broker process.
   */
  overwritesRequests: false,
};
