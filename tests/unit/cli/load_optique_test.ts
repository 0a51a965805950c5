import assert from "node:assert/strict";
import { loadOptique } from "../../../src/cli/main.ts";

Deno.test("loading the command-line library restores Intl.Segmenter, and wide letters still wrap by their width", async () => {
  const { Segmenter } = Intl;
  await loadOptique();
  assert.equal(Intl.Segmenter, Segmenter);
  const { formatMessage, message } = await import("@optique/core/message");
  assert.equal(formatMessage(message`日本語 日本語`, { maxWidth: 10 }).split("\n").length, 2);
});
