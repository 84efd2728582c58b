// Turns the errors of docs/reference/http.md into sentences that say what to do.
import { capital } from '../ui/format.js';

const SENTENCES = {
  'unreachable': () => 'The node does not answer.',
  'unavailable': () => 'Too few nodes answer; nothing was changed.',
  'indeterminate': () => 'Sent, not yet confirmed.',
  'no-space': () => 'Too many disks are full. Free some space, then try again.',
  'precondition-failed': () => 'Somebody else wrote this file in the meantime.',
  'corrupt': () => 'Every reachable copy of a part of this file is damaged. '
    + 'Bring back a node that is away, or upload it again.',
  'internal': ({ correlationId }) => `The node made a mistake. Its log has more under ${correlationId}.`,
  'no-such-route': () => 'The connected node runs an older release, which cannot do this. Try another node.',
  'forbidden': forbidden,
  'unauthorized': unauthorized,
};

function forbidden({ right, detail }) {
  const bucket = detail.match(/for bucket '(.*?)'/)?.[1];
  const where = bucket ? `“${bucket}”` : 'every bucket';
  const action = { operate: 'operate the cluster', buckets: `create ${where}` }[right] ?? `${right} in ${where}`;
  return right && `Your key may not do this. It lacks the permission to ${action}: kepler access change`;
}

function unauthorized({ detail }) {
  const path = detail.match(/machine in (.*)/)?.[1];
  return path
    ? `This needs the operator's key, which lies on the node's machine in ${path}.`
    : 'Your key is not valid any more. Sign in again.';
}

/** The node cannot tell what became of a write, because later ones have replaced it. Asking again never helps. */
const OVERTAKEN = /an earlier attempt (may have|has written)/;

/** A proxy lists how many bytes each node has got. One before the last may have made the change. */
const EARLIER_BYTES = /[1-9]\d* ?[,:]/;

/** A node also tells programmers what to call, in parentheses after a setting or a command. */
const FOR_PROGRAMMERS = / \(without a gateway([^()]|\(\))*\)|(?<=[A-Z_]{4}|') \([a-z]+([A-Z][a-z]+)+\)/g;

/** Writes a message of a node for the user of this page. */
export const inPlainWords = text => text.replace(FOR_PROGRAMMERS, '').replaceAll(/\$keys\b(\/\*)?/g, 'the access keys');

export const asSentence = text => capital(inPlainWords(text)).replace(/[^.]$/, '$&.');

/** A failed call. `kind` is the end of the problem's type, or "unreachable". `detail` has the node's own words. */
export class Problem extends Error {
  constructor(kind, body = { detail: '' }, retryAfterMillis = 0) {
    super(SENTENCES[kind]?.(body) ?? asSentence(body.detail));
    this.kind = kind;
    this.detail = asSentence(body.detail);
    this.retryAfterMillis = retryAfterMillis;
    this.isTemporary = ['unreachable', 'unavailable', 'indeterminate', 'timeout'].includes(kind);
  }

  static async of(response) {
    const { status, headers } = response;
    const isJson = headers.get('Content-Type')?.startsWith('application/problem+json');
    const body = isJson ? await response.json().catch(() => null) : null;
    // Only a node can say that nothing was changed. A proxy may have passed the request on.
    if (String(body?.type).startsWith('urn:keplerfs:problem:')) {
      if (status === 504 && OVERTAKEN.test(body.detail)) {
        return Object.assign(new Problem('precondition-failed', body), { wasOvertaken: true });
      }
      const kind = body.type.split(':').pop();
      const wasRepeated = EARLIER_BYTES.test(headers.get('X-Kepler-Upstream-Bytes') ?? '');
      return new Problem(kind === 'unavailable' && wasRepeated ? 'indeterminate' : kind, body, Number(headers.get('Retry-After')) * 1000 || 0);
    }
    const detail = `A proxy answered with status ${status}. A change may have happened all the same. Ask whoever runs it`;
    return new Problem([502, 503, 504].includes(status) ? 'unreachable' : 'proxy', { detail });
  }
}
