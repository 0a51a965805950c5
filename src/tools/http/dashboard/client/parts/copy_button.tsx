/** @jsxImportSource preact */
/** A button that copies a text to the clipboard. */

import { useSignal } from "@preact/signals";
import { Button } from "./basics.tsx";

const SHOWN_MS = 2_000;

/**
 * Returns whether the text was copied. Falls back to `execCommand`, because browsers offer the clipboard API only over
 * HTTPS and on localhost, and may deny it.
 */
async function copyToClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const fill = (event: ClipboardEvent) => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", fill);
    const isCopied = document.execCommand("copy");
    document.removeEventListener("copy", fill);
    return isCopied;
  }
}

export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const outcome = useSignal<string | null>(null);
  const copy = async () => {
    outcome.value = await copyToClipboard(text()) ? "Copied" : "Not copied";
    setTimeout(() => outcome.value = null, SHOWN_MS);
  };
  return <Button isCompact aria-live="polite" onClick={copy}>{outcome.value ?? label}</Button>;
}
