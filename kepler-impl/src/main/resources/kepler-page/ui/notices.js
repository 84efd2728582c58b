import { userStore } from '../net/session.js';

/** What the banners say: an error, a call that waits, how far an action is, and a sentence for screen readers. */
export const notices = userStore({ error: null, delay: null, progress: null, announcement: '' });

/** Shows an error that has no place of its own on the page. */
export function report(error, title = '') {
  if (error.name !== 'AbortError') notices.update({ error: { title, text: error.message } });
}

/** What became of an action is told until the user goes on to something else. */
export const dismissOutcomes = () => notices.update({ error: null, progress: null });

addEventListener('hashchange', dismissOutcomes);

export const announce = announcement => notices.update({ announcement });
