/** The pause after so many earlier failures: 0.5, 1, 2 and up to 30 seconds. */
export const backoffMillis = failures => Math.min(30_000, 500 * 2 ** failures);

/** Waits for this time, or until the signal aborts. */
export function sleep(millis, signal) {
  return new Promise(resolve => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, signal?.aborted ? 0 : millis);
    signal?.addEventListener('abort', wake);
  });
}

export const whenAborted = signal => new Promise(resolve => signal.addEventListener('abort', resolve, { once: true }));

/** Returns a function that runs tasks in order, at most `limit` at a time. */
export function limiter(limit) {
  const waiting = [];
  let running = 0;
  return async task => {
    if (running < limit) running++;
    else await new Promise(resolve => waiting.push(resolve));
    try {
      return await task();
    } finally {
      if (waiting.length > 0) waiting.shift()();
      else running--;
    }
  };
}
