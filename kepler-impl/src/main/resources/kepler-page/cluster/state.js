// Builds the state of the cluster from the events that ClusterEvents.java describes.
import { inPlainWords } from '../net/problem.js';
import { Store } from '../ui/store.js';

/** The traffic of ten minutes. */
export const POINTS = 120;
export const POINT_MILLIS = 5000;

const MAX_LOG_ENTRIES = 500;

/** Events come in bursts. The page draws once for each, and so shows no half of a change. */
const BURST_MILLIS = 40;

/** Without two reports of traffic, what the page knows is too old for a promise. */
const STALE_MILLIS = 2 * POINT_MILLIS;

/**
 * What the stream has said. `repair` is null until the present stream has told of it. No verdict may depend on earlier
 * events, because a tab that opens later must say the same.
 */
const known = {
  self: null, health: null, replicationFactor: null, upgrade: null, repair: null, log: [], s3Uri: null, isLive: false,
};
let membersById = new Map();
let haveMembersChanged = false;
let publishTimer = null;
let staleTimer = null;

export const cluster = new Store({ ...known, members: [] });

export const isPresent = ({ role }) => role !== 'gone';
export const holdsData = ({ role }) => role !== 'gone' && role !== 'stateless';
export const isAway = member => holdsData(member) && (member.state === 'dead' || member.state === 'left');
export const needsAttention = member => holdsData(member) && (member.state !== 'alive' || member.diskFull);

/** With fewer owners than copies, each owner has one. */
export const copiesOf = ({ members, replicationFactor }) =>
  Math.min(replicationFactor, members.filter(member => member.owner).length);

const HANDLERS = {
  status({ self, health, replicationFactor, members, upgrade = null, s3Uri = null, log = [] }) {
    Object.assign(known, { upgrade, s3Uri });
    Object.assign(known, { self, replicationFactor, repair: null, log: log.toReversed() });
    HANDLERS.health(health);
    membersById = new Map(members.map(member => [member.id, withMemory(member)]));
  },
  member({ member }) {
    membersById.set(member.id, withMemory(member));
  },
  health(health) {
    known.health = { ...health, reason: inPlainWords(health.reason ?? '') };
  },
  upgrade(upgrade) {
    known.upgrade = upgrade;
  },
  repair(repair) {
    known.repair = repair;
  },
  log(entry) {
    known.log = [entry, ...known.log].slice(0, MAX_LOG_ENTRIES);
  },
  traffic({ history, members, latest }) {
    for (const [id, member] of membersById) {
      const points = history ? (members[id] ?? []).map(toPoint) : [...member.points, nextPoint(member, members[id])];
      const { bytesUsed = member.bytesUsed, chunks = member.chunks } = points.at(-1) ?? {};
      Object.assign(member, latest[id], { points: points.slice(-POINTS), bytesUsed, chunks });
    }
  },
};

const toPoint = ([received, sent, slowMillis, bytesUsed, chunks]) =>
  ({ received, sent, slowMillis, bytesUsed, chunks });

/** A living member that has not answered leaves a gap, because its traffic is unknown. */
const nextPoint = (member, values) => toPoint(values ?? (member.state === 'alive' ? [] : [0, 0]));

/** A member that has fallen silent keeps what it said last. */
function withMemory(member) {
  const { points = [], version, diskBytes, freeBytes } = membersById.get(member.id) ?? {};
  return { points, version, diskBytes, freeBytes, ...member, toldAt: Date.now() };
}

/** Takes each event of the stream, and "closed" when a stream has ended. */
export function applyEvent(name, data) {
  haveMembersChanged ||= name !== 'repair' || data.of !== known.repair?.of;
  HANDLERS[name]?.(data);
  known.isLive = !['closed', 'bye', 'missed', 'refused'].includes(name);
  clearTimeout(staleTimer);
  if (known.isLive) staleTimer = setTimeout(applyEvent, STALE_MILLIS, 'closed');
  publishTimer ??= setTimeout(publish, BURST_MILLIS);
}

/** The list of members stays the same object while only the work goes on, so that the view can skip it. */
function publish() {
  const members = haveMembersChanged ? [...membersById.values()].filter(matters).map(describe) : cluster.state.members;
  haveMembersChanged = false;
  publishTimer = null;
  cluster.update({ ...known, members });
}

/** Nodes remember an evicted member for a day. People care until its copies are made. */
const matters = ({ id, role, state }) => role !== 'gone' || state === 'alive' || id === known.repair?.of;

function describe(member) {
  const [tone, word] = conditionOf(member);
  const fullness = member.diskBytes ? 1 - member.freeBytes / member.diskBytes : null;
  return { ...member, tone, word, fullness, share: member.ringShare };
}

/** The colour and the one word that matter most. A new owner joins until its chunks have arrived. */
function conditionOf({ id, role = 'active', state, diskFull }) {
  if (role === 'gone') return ['dead', 'gone'];
  if (state !== 'alive') return [state === 'suspect' ? 'suspect' : 'dead', state];
  if (role === 'stateless') return ['well', 'owns no data'];
  if (role !== 'active') return ['joining', role];
  if (diskFull) return ['suspect', 'full'];
  return id === known.repair?.of ? ['joining', 'joining'] : ['well', 'alive'];
}

const TONES = ['dead', 'suspect', 'joining', 'well'];
export const worstFirst = (one, other) => TONES.indexOf(one.tone) - TONES.indexOf(other.tone);
