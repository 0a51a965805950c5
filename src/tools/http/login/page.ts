/** The login page, and the page for missing permissions. They work without scripts. */

const STYLE = `
:root { color-scheme: light dark; background: Canvas; font: 16px/1.5 system-ui, sans-serif; }
body { display: grid; min-height: 100vh; margin: 0; place-items: center; }
form, main { display: grid; gap: .75rem; width: min(20rem, 90vw); }
h1 { margin: 0; font-size: 1.25rem; }
label { display: grid; gap: .25rem; }
input, button { font: inherit; padding: .5rem; }
p { margin: 0; }
[role=alert] { color: light-dark(#b3261e, #f2b8b5); }`;

function escaped(text: string): string {
  return text.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

/** Builds the login page. `next` is the page to open after the login; `problem` says why the last attempt failed. */
export function loginPage(next: string, problem: string | null, name = ""): Response {
  // The form has no action, so the browser posts to the page's own address. It then keeps the fragment, which names the
  // dashboard's page and never reaches the server.
  const form = `<form method="post">
<h1>Log in to Sluice</h1>
${problem === null ? "" : `<p role="alert">${escaped(problem)}</p>`}
<label>Name <input name="name" value="${escaped(name)}" autocomplete="username" required autofocus></label>
<label>Password <input name="password" type="password" autocomplete="current-password" required></label>
<input type="hidden" name="next" value="${escaped(next)}">
<button>Log in</button>
</form>`;
  return page(problem === null ? 200 : 401, "Log in to Sluice", form);
}

/**
 * Builds the page for a denied request. The page names the missing permission, and shows either a button that posts to
 * the URL `logout`, or `way`, a hint for a user who is not authenticated.
 */
export function refusalPage(
  detail: string,
  more: { readonly way: string } | { readonly logout: string },
): Response {
  const text = `<h1>You may not see this</h1>
<p role="alert">${escaped(detail)}</p>
<p>ACLs grant permissions: see <code>sluice acl add --help</code>.</p>`;
  if ("way" in more) {
    return page(403, "Not allowed: Sluice", `${text}\n<p>${escaped(more.way)}</p>`);
  }
  const form = `<form method="post" action="${escaped(more.logout)}">
${text}
<button>Log in as somebody else</button>
</form>`;
  return page(403, "Not allowed: Sluice", form);
}

function page(status: number, title: string, body: string): Response {
  const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>${STYLE}</style>
<main>
${body}
</main>
</html>`;
  return new Response(html, {
    status,
    headers: {
      "content-type": "text/html; charset=utf-8",
      "cache-control": "no-store",
      "content-security-policy":
        "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'",
    },
  });
}
