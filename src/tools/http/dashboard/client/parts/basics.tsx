/** @jsxImportSource preact */
/** Small components of the screens. */

import { signal } from "@preact/signals";
import type { ButtonHTMLAttributes, ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { lazily } from "../../../../../common/core/work/lazily.ts";
import type { ResponseState } from "../state/response.ts";
import { hrefOf, visits } from "../state/route.ts";

export type Tone = "words" | "plain" | "good" | "warn" | "bad" | "accent" | "quiet";

/** The heading of a screen. It takes the focus when the screen opens, so that screen readers announce it. */
export function PageHead(
  { title, lead, crumb, children }: {
    title: string;
    lead?: ComponentChildren;
    crumb?: { readonly label: string; readonly href: string };
    children?: ComponentChildren;
  },
) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${visible(title)} · Sluice`;
    const active = document.activeElement;
    // The heading does not take the focus when the dashboard first loads. The focus must stay at the start of the
    // document, so that keyboard users reach the skip link.
    if (visits.peek() === 0 || active?.closest("nav")) return;
    heading.current?.focus({ preventScroll: true });
  }, [title]);
  return (
    <div class="page-head">
      <div>
        {crumb && <a class="crumb" href={crumb.href}>{crumb.label}</a>}
        <h1 ref={heading} tabIndex={-1}>{visible(title)}</h1>
        {lead && <p>{lead}</p>}
      </div>
      {children && <div class="actions">{children}</div>}
    </div>
  );
}

export function Panel(
  { title, aside, flush, children }: {
    title?: ComponentChildren;
    aside?: ComponentChildren;
    /** Whether the content extends to the panel's edges, without padding. Used for tables. */
    flush?: boolean;
    children: ComponentChildren;
  },
) {
  return (
    <section class="panel">
      {title && (
        <header>
          <h2>{title}</h2>
          {aside && <div class="quiet small">{aside}</div>}
        </header>
      )}
      <div class={flush ? "flush" : "body"}>{children}</div>
    </section>
  );
}

export function Button({ isCompact, ...button }: ButtonHTMLAttributes & { isCompact?: boolean }) {
  return <button {...button} type="button" class={isCompact ? "button compact" : "button"} />;
}

export function Chip({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`chip ${tone}`}>{children}</span>;
}

/** An inline message, shown next to the element that it refers to. */
export function Note({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  // Escapes control characters, because an error message may quote a name from the cluster that contains them.
  const shown = typeof children === "string" ? visibleLines(children) : children;
  return <div class={`note ${tone}`} role={tone === "bad" ? "alert" : undefined}>{shown}</div>;
}

/** An empty state, with advice on what to do. */
export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

/** Shows a request's response, its error, or a loading state. */
export function Loaded<T>(
  { of: { response, problem }, children }: {
    of: ResponseState<T>;
    children: (response: T) => ComponentChildren;
  },
) {
  return (
    <>
      {problem !== null && <Note tone="bad">{problem}</Note>}
      {response !== null ? children(response) : problem === null && <p class="quiet">Loading</p>}
    </>
  );
}

/** A row of key figures. */
export function Figures(
  { items }: {
    items: readonly {
      readonly label: string;
      readonly value: string | number;
      /** Shown after the value, in small letters. */
      readonly unit?: string;
      readonly tone?: Tone | undefined;
    }[];
  },
) {
  return (
    <dl class="figures">
      {items.map(({ label, value, unit, tone }) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd class={tone}>{value}{unit && <small>&nbsp;{unit}</small>}</dd>
        </div>
      ))}
    </dl>
  );
}

/** A horizontal bar that shows the fraction `share`, from 0 to 1. */
export function Bar({ share, label, warn }: { share: number; label: string; warn?: boolean }) {
  const percent = Math.max(0, Math.min(1, share)) * 100;
  return (
    <div class={`bar ${warn ? "warn" : ""}`} role="img" aria-label={label}>
      <span style={{ width: `${percent}%` }} />
    </div>
  );
}

export function Tabs(
  { label, items }: {
    label: string;
    items: readonly { readonly label: string; readonly href: string; readonly on: boolean }[];
  },
) {
  return (
    <nav class="tabs" aria-label={label}>
      {items.map((item) => (
        <a key={item.href} href={item.href} aria-current={item.on ? "page" : undefined}>{item.label}</a>
      ))}
    </nav>
  );
}

/** A link to a group's page. A group id may contain control characters, which the link shows as escapes. */
export const groupLink = (id: string) => <a href={hrefOf(["groups", id])}>{visible(id)}</a>;
export const topicLink = (name: string) => <a href={hrefOf(["topics", name])}>{name}</a>;

/** Shows the parts of a text that are in backticks as code. */
export function WithCode({ text }: { text: string }) {
  return (
    <>{text.split("`").map((part, index) => index % 2 === 1 ? <code key={index}>{part}</code> : part)}</>
  );
}

/** Returns a function that gives a file of the dashboard, which its first call loads; null until then. */
export function lazyModule<T>(url: URL): () => T | null {
  const loaded = signal<T | null>(null);
  const load = lazily(async () => void (loaded.value = await import(url.href)));
  return () => {
    void load();
    return loaded.value;
  };
}

export const textTools = lazyModule<typeof import("../text_tools.ts")>(
  new URL("./text_tools.js", import.meta.url),
);
