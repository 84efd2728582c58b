import { Store } from '../ui/store.js';

export const cluster = new Store({ members: [], replicationFactor: null });

export const needsAttention = member => member.state === 'suspect' || member.state === 'dead';

export function applyEvent(name, data) {
  if (name === 'status') cluster.update(data);
}
