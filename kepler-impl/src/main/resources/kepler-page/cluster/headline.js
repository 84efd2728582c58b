// The sentence that says how the cluster is. The first rule that holds wins.
import { asSentence } from '../net/problem.js';
import { capital, duration, percent, plural, sum } from '../ui/format.js';
import { isBackupInTrouble } from './followers.js';
import { copiesOf, holdsData, isAway } from './state.js';

const RULES = [
  noNews, outside, missing, orBackup(oneNode), outOfReach, away, suspect, damaged,
  healing, orBackup(moving), orBackup(draining), fullDisk, catchingUp, backupBehind, checking, fewNodes, calm,
];
const GOES_ON = 'Reading and writing continue.';
const MAX_NAMES = 3;

/** Returns `tone`, `title`, `text`, and sometimes a `command`. */
export function headlineOf(state) {
  const facts = {
    ...state,
    nodes: state.members.filter(holdsData),
    connected: state.members.find(member => member.id === state.self),
    cause: state.members.find(member => member.id === state.repair?.of),
    copies: copiesOf(state),
    mirrors: state.followers.filter(follower => follower.kind === 'mirror'),
  };
  return RULES.reduce((found, rule) => found || rule(facts), null);
}

const say = (tone, title, text) => ({ tone, title, text });
const inWords = count => ['no', 'one', 'two', 'three', 'four', 'five'][count] ?? String(count);
const verb = (subjects, one, many) => (subjects.length === 1 ? one : many);
const everyFileHas = copies => `Every file has its ${copies === 1 ? 'one replica' : `${copies} replicas`}`;

const names = members =>
  (members.length > MAX_NAMES ? `${members.length} nodes` : members.map(member => member.label).join(', '));

function noNews({ isLive, connected }) {
  return !(isLive && connected) && say('plain', 'Checking the replicas', 'The console waits for news from the cluster.');
}

/** Such a node says that nothing is writable, which tells nothing about the others. */
function outside({ connected, health }) {
  const isOutside = !connected.owner && !['draining', 'stateless'].includes(connected.role);
  return isOutside && say('warn', `${connected.label} is not in the cluster`, `It says: ${health.reason}.`);
}

function missing({ repair }) {
  if (!repair?.missingFiles) return null;
  const text = 'No node has a good copy of some data. If a node that has left still has its disk, start it '
    + 'again. Otherwise upload the files again, or delete them. This command lists them:';
  return { ...say('bad', `${plural(repair.missingFiles, 'file')} cannot be read`, text), command: 'kepler repair missing' };
}

/** For a state that can last for days and is no trouble. It must not hide that the backup is behind. */
function orBackup(rule) {
  return facts => rule(facts) && (backupBehind(facts) || rule(facts));
}

function oneNode({ nodes, connected: { label, address }, replicationFactor, mirrors }) {
  if (nodes.length > 1) return null;
  const more = replicationFactor - 1;
  const advice = ` Start ${inWords(more)} more ${more === 1 ? 'node' : 'nodes'} and everything is kept `
    + `${inWords(replicationFactor)} times. Then give every node, including this one, the addresses of all in SEEDS.`;
  const loss = mirrors.length > 0 ? 'only what the mirrors have copied is left' : 'the files are gone';
  const headline = say('plain', 'One node, one replica', `If this disk breaks, ${loss}.${more ? advice : ''}`);
  // Only this machine reaches a loopback address, and there the usual ports are taken.
  const ports = /^(127\.|localhost$|::1$)/.test(address.host) ? 'HTTP_PORT=0 GOSSIP_PORT=0 TRANSFER_PORT=0 ' : '';
  const settings = `NODE_ID=${label === 'node-b' ? 'node-c' : 'node-b'} SEEDS=${address.host}:${address.gossipPort}`;
  return { ...headline, command: more ? `${settings} ${ports}kepler node` : null };
}

function outOfReach({ nodes, health, repair }) {
  if (health.writableShare >= 1) return null;
  const silent = nodes.filter(member => member.state !== 'alive' || repair?.silent.includes(member.id));
  if (silent.length === 0 || nodes.some(member => member.diskFull)) {
    return say('bad', 'Some files cannot be written', `${capital(health.reason)}. Nothing is deleted.`);
  }
  const who = [`${names(silent)} is`, `one of ${names(silent)} is`][silent.length - 1]
    ?? `enough of ${names(silent)} are`;
  const text = `Until ${who} back, they can be neither read nor written. Nothing is deleted.`;
  return say('bad', 'Some files may be out of reach', text);
}

function away({ nodes, copies, cause, repair }) {
  const absent = nodes.filter(isAway);
  if (absent.length === 0) return null;
  const lacksOthers = cause || repair?.lastCopyChunks > 0 || repair?.damagedCopies > 0;
  const rest = `${GOES_ON} ${verb(absent, 'Its', 'Their')} files have fewer replicas meanwhile.`
    + (lacksOthers ? ' Other replicas may be missing too.' : '');
  const title = `${names(absent)} ${verb(absent, 'does', 'do')} not answer`;
  return say('bad', title, `${rest} ${outlook(absent, copies)}`);
}

function outlook(absent, copies) {
  const [{ label, waitsBecause, evictedInSeconds, toldAt }] = absent;
  const subject = verb(absent, 'it', label);
  const reason = {
    'too-few-nodes': `${capital(inWords(copies))} replicas need ${inWords(copies)} nodes`,
    'too-many-dead': 'With so many nodes away the network may be at fault',
    'whole-zone': 'A whole zone is away',
    'only-replicas': 'Some files may have no other replica',
    'no-room': 'The other disks have no room for more replicas',
  }[waitsBecause];
  const otherWay = { 'too-few-nodes': 'start another one', 'no-room': 'start another one', 'only-replicas': 'evict it if its disk is lost' }[waitsBecause] ?? 'evict it';
  if (reason) return `${reason}, so the cluster waits for ${subject} to return. Start it again, or ${otherWay}.`;
  if (evictedInSeconds === undefined) return '';
  const seconds = evictedInSeconds - (Date.now() - toldAt) / 1000;
  return `If ${subject} stays away for ${duration(seconds)} more, the other nodes make new replicas.`;
}

function suspect({ nodes }) {
  const silent = nodes.filter(member => member.state === 'suspect');
  if (silent.length === 0) return null;
  const seconds = silent[0].verdictWithinSeconds;
  const asking = `asking ${verb(silent, 'it', 'them')}${seconds ? `, which takes up to ${seconds} seconds` : ''}`;
  const title = `${names(silent)} ${verb(silent, 'is', 'are')} unreachable`;
  return say('warn', title, `The other nodes are ${asking}. ${GOES_ON}`);
}

function damaged({ repair }) {
  const text = 'The nodes replace it from a good replica, if there is one. If this stays, run kepler scrub.';
  return repair?.damagedCopies > 0
    && say('warn', `${plural(repair.damagedCopies, 'replica is', 'replicas are')} damaged`, text);
}

/** Says how many copies the chunks have that lack some. */
export const copiesLeft = (repair, copies) =>
  (copies === 3 && repair.lastCopyChunks === 0 ? 'two replicas' : 'too few replicas');

function lacking({ repair, copies }) {
  const left = copiesLeft(repair, copies).replace('two replicas', '$& instead of three');
  return `${plural(repair.lackingChunks, 'chunk still has', 'chunks still have')} ${left}. ${GOES_ON}`;
}

function healing(facts) {
  const { repair, cause } = facts;
  return repair?.kind === 'repair' && cause?.role === 'gone'
    && say('move', `${cause.label} is gone; its replicas are being rebuilt`, lacking(facts));
}

/** Whether all nodes say that the data that moves lacks no copy. */
export const onlyMoves = repair => repair.silent.length + repair.doubtfulChunks + repair.damagedCopies === 0;

function moving({ repair, nodes, cause, copies }) {
  if (repair?.kind !== 'move') return null;
  const mover = nodes.find(member => member.role === 'draining') ?? cause;
  const title = mover ? `${mover.label} is ${mover.owner ? 'taking' : 'handing'} over its share` : 'Data is moving';
  const isSure = onlyMoves(repair) && mover?.state === 'alive';
  return say('move', title, `${isSure ? `${everyFileHas(copies)}. ` : ''}Reading and writing continue while data moves.`
    + (mover?.role === 'draining' ? ` ${keepOn([mover])}` : ''));
}

const keepOn = members => `Keep ${names(members)} running until ${verb(members, 'it is', 'they are')} shown as gone.`;

/** Nothing is copied at the start and the end of a drain. */
function draining({ nodes }) {
  const leaving = nodes.filter(member => member.role === 'draining');
  const title = `${names(leaving)} ${verb(leaving, 'is handing over its share', 'are handing over their shares')}`;
  return leaving.length > 0 && say('move', title, `The other nodes check their replicas. ${keepOn(leaving)}`);
}

function fullDisk({ nodes }) {
  const full = nodes.filter(member => member.diskFull);
  const title = `The ${verb(full, 'disk', 'disks')} of ${names(full)} ${verb(full, 'is', 'are')} nearly full`;
  return full.length > 0 && say('warn', title, 'New files may get one replica fewer. Delete files or add a node.');
}

function catchingUp(facts) {
  return facts.repair?.kind === 'repair' && say('move', 'Missing replicas are being rebuilt', lacking(facts));
}

function backupBehind({ mirrors }) {
  const late = mirrors.filter(isBackupInTrouble);
  if (late.length === 0) return null;
  const buckets = new Set(late.map(mirror => mirror.bucket));
  const which = buckets.size > MAX_NAMES ? `${buckets.size} buckets` : [...buckets].join(', ');
  return say('warn', `The backup of ${which} is behind`, `${asSentence(late[0].warning)} ${GOES_ON}`);
}

function checking({ repair, nodes }) {
  if (repair?.complete) return null;
  if (!repair) return say('plain', 'Checking the replicas', 'This node has not reported them yet.');
  const busy = nodes.filter(member => repair.checking.includes(member.id));
  const answering = nodes.filter(member => !repair.silent.includes(member.id));
  const answered = `${answering.length} of ${plural(nodes.length, 'node')} have answered.`;
  const comparing = busy.length > 0 ? ` ${names(busy)} ${verb(busy, 'is', 'are')} still comparing replicas.` : '';
  return say('plain', 'Checking the replicas', answered + comparing);
}

function fewNodes({ copies, replicationFactor }) {
  const text = `Start more nodes: it takes ${replicationFactor} to keep that many.`;
  return copies < replicationFactor
    && say('plain', `Every file has ${copies} of its ${replicationFactor} replicas`, text);
}

function calm({ nodes, copies }) {
  const zones = new Set(nodes.map(member => member.zone).filter(Boolean)).size;
  const where = zones > 0 ? ` in ${plural(zones, 'zone')}` : '';
  const free = sum(nodes, member => member.freeBytes ?? 0) / sum(nodes, member => member.diskBytes ?? 0);
  const room = Number.isFinite(free) ? `, ${percent(free)} of the disks is free` : '';
  return say('good', everyFileHas(copies), `${nodes.length} of ${plural(nodes.length, 'node')}${where} answer${room}.`);
}
