// Remembers values across reloads. A browser may forbid that or lack the room, and the page then works without.
const PREFIX = 'kepler.';

function withStorage(action) {
  try {
    return action(localStorage);
  } catch {
    return null;
  }
}

export const recall = name => withStorage(storage => JSON.parse(storage.getItem(PREFIX + name)));
export const remember = (name, value) => withStorage(storage => storage.setItem(PREFIX + name, JSON.stringify(value)));
export const forget = name => withStorage(storage => storage.removeItem(PREFIX + name));

/** Returns the values whose names begin like this. */
export function recallAll(beginning) {
  const names = (withStorage(Object.keys) ?? []).filter(name => name.startsWith(PREFIX + beginning));
  return names.map(name => recall(name.slice(PREFIX.length))).filter(Boolean);
}
