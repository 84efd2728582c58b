// Keeps the user from leaving unawares while the page has work that the nodes have not confirmed.
const checks = [];

/** `isUnfinished()` says whether leaving now would end some work. */
export const guardWork = isUnfinished => checks.push(isUnfinished);

export const hasUnfinishedWork = () => checks.some(isUnfinished => isUnfinished());

addEventListener('beforeunload', event => hasUnfinishedWork() && event.preventDefault());
