// @ts-check
// The browser's storage. If the browser denies it, values last until the page is left.

/** @param {'localStorage' | 'sessionStorage'} name @returns {Pick<Storage, 'getItem' | 'setItem'>} */
function storage(name) {
  try {
    // A denied storage throws, is null, or has no space.
    globalThis[name].setItem('probe', '');
    globalThis[name].removeItem('probe');
    return globalThis[name];
  } catch {
    const items = new Map();
    return { getItem: (key) => items.get(key) ?? null, setItem: (key, value) => items.set(key, value) };
  }
}

export const localItems = storage('localStorage'), sessionItems = storage('sessionStorage');
