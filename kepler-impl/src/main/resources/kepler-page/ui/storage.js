// Remembers values across reloads. A browser may forbid that or lack the room, and the page then works without.
const PREFIX = 'kepler.';

function withStorage(action, name = 'localStorage') {
  try {
    return action(window[name]);
  } catch {
    return null;
  }
}

/** Keeps a value for this tab alone. */
export const IN_TAB = 'sessionStorage';

export const recall = (name, where) => withStorage(storage => JSON.parse(storage.getItem(PREFIX + name)), where);
export const remember = (name, value, where) =>
  withStorage(storage => storage.setItem(PREFIX + name, JSON.stringify(value)), where);
export const forget = name => withStorage(storage => storage.removeItem(PREFIX + name));

/** Returns the values whose names begin like this. */
export function recallAll(beginning) {
  const names = (withStorage(Object.keys) ?? []).filter(name => name.startsWith(PREFIX + beginning));
  return names.map(name => recall(name.slice(PREFIX.length))).filter(Boolean);
}
