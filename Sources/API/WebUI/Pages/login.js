// @ts-check
// The login page. It imports nothing, because the other files of the console need a session.

const base = new URL('..', location.href);
const form = /** @type {HTMLFormElement} */ (document.getElementById('login'));

/**
 * Where to go after logging in. Only pages of this server qualify, so that a crafted link cannot lead to another site
 * or call the API.
 * @returns {string}
 */
function destination() {
  try {
    const next = new URL(new URLSearchParams(location.search).get('next') ?? '', base);
    const isPage = next.href.startsWith(base.href) &&
      /^(html\/|api\/|manual(\/|$)|app\/[^/]+\/(html\/|$))/.test(next.href.slice(base.href.length));
    if (isPage) return next.href;
  } catch {
    // Not a URL.
  }
  return base.href;
}

const { username, password } = /** @type {Record<string, HTMLInputElement>} */ (/** @type {unknown} */ (form.elements));

/** @param {{user: string, password: string} | {code: string}} credentials */
async function logIn(credentials) {
  let message;
  try {
    const response = await fetch(new URL('login', base), {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'x-requested-with': 'weir' },
      body: JSON.stringify(credentials),
    });
    if (response.ok) return location.replace(destination());
    message = (await response.json()).error.message;
  } catch {
    message = 'the server is unreachable';
  }
  document.getElementById('refusal')?.replaceChildren(`Login failed: ${message}.`);
  password.select();
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  logIn({ user: username.value, password: password.value });
});

/** A link with `http:` leads here despite a session, because its cookie is sent only with TLS. */
async function resumeSession() {
  const response = await fetch(new URL('session/json', base), { headers: { 'x-requested-with': 'weir' } });
  if (response.ok && (await response.json()).authentication === 'session') location.replace(destination());
}

if (new URLSearchParams(location.search).get('logout') === 'failed') {
  document.getElementById('refusal')?.replaceChildren(
    "The server failed to store the logout, so the session may remain valid until it expires. See the server's log.",
  );
}

// A login link has its code in the fragment, which reaches no proxy and no access log.
const code = new URLSearchParams(location.hash.slice(1)).get('code');
if (code) logIn({ code });
else if (location.protocol === 'https:') resumeSession();
