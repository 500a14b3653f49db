// Decides what the card of each participant shows. It considers the whole run, so that the picture stays still while it plays.
import { widthOf } from './geometry.js';
import { fieldName, t, valueText } from './text.js';

/**
 * What a participant needs at most during a run. Widths are in multiples of the font size.
 * @typedef {{fields: {key: string, width: number, changes: boolean}[], nameWidth: number, roleWidth: number, hasLog: boolean}} Needs
 * @typedef {{members: Member[], needs: Needs[], links: Member[][], isRing: boolean}} Cast
 */

/** The levels of detail, from most to least: the font size and the least gap in pixels, and the limits of a card. */
export const densities = [
  { font: 24, gap: 200, width: 16, fields: 4, cells: 5 },
  { font: 18, gap: 100, width: 16, fields: 4, cells: 5 },
  { font: 15, gap: 84, width: 16, fields: 4, cells: 5 },
  { font: 13, gap: 52, width: 17, fields: 4, cells: 5 },
  { font: 12, gap: 40, width: 15, fields: 3, cells: 5 },
  { font: 12, gap: 36, width: 14, fields: 2, cells: 4 },
  { font: 11, gap: 34, width: 12, fields: 2, cells: 4 },
  { font: 11, gap: 26, width: 10, fields: 3, cells: 4 },
  { font: 11, gap: 26, width: 10, fields: 1, cells: 4 },
  { font: 11, gap: 24, width: 8.6, fields: 0, cells: 3 },
  { font: 11, gap: 14, width: 8.6, fields: 0, cells: 0 },
  { font: 10, gap: 6, width: 7.6, fields: 0, cells: 0 },
];

/** @param {Iterable<string>} texts */
const widest = texts => Math.max(0, ...[...new Set(texts)].map(widthOf));

/** @param {Member[]} history A participant in each frame. @param {boolean} showsState @returns {Needs} */
function needsOf(history, showsState) {
  const hasLog = history.some(({ state }) => state.log.length > 0);
  const fields = hasLog && !showsState ? [] : history.flatMap(({ state }) => state.fields);
  return {
    hasLog,
    nameWidth: widthOf(history[0].name),
    roleWidth: 0.9 * widest(history.map(({ state }) => t(`role.${state.role}`))),
    fields: [...new Set(fields.map(({ key }) => key))].map(key => {
      const values = new Set(fields.filter(field => field.key === key).map(({ value }) => value));
      return { key, changes: values.size > 1, width: 0.92 * widest([...values].map(value => `${fieldName(key)} ${valueText(value)}`)) };
    }),
  };
}

/** Returns the pairs that belong together or communicate. @param {Member[]} members @param {Shown} shown */
function linksOf(members, { frames, journeys }) {
  const talks = new Set([...journeys.values()].map(({ message }) => `${message.from} ${message.to}`));
  const mentions = new Set(frames.flatMap(frame => frame.members.filter(({ kind }) => kind === 'client'))
    .flatMap(({ name, state }) => state.fields.map(({ value }) => `${name} ${value}`)));
  const arePeers = !members.some(({ kind }) => kind === 'coordinator' || kind === 'proposer');
  /** @param {Member} a @param {Member} b */
  const leadsTo = (a, b) => talks.has(`${a.name} ${b.name}`) || (b.kind !== 'client' && mentions.has(`${a.name} ${b.name}`))
    || (b.kind === 'member' && (a.kind === 'member' ? arePeers && a.group === b.group : a.kind === 'proposer'));
  return members.flatMap((a, i) => members.slice(i + 1).filter(b => leadsTo(a, b) || leadsTo(b, a)).map(b => [a, b]));
}

/**
 * Returns the label of a participant's box. Proposers and observers are set apart from the members even without a group.
 * @param {Member} member @param {Member[]} members
 */
function labelOf({ kind, group }, members) {
  if (group !== null) return valueText(group);
  if (kind === 'proposer') return t('picture.proposers');
  if (kind === 'observer') return t('picture.observers');
  if (kind !== 'member') return null;
  if (members.some(other => other.kind === 'proposer')) return t('picture.acceptors');
  return members.some(other => other.kind === 'observer') ? t('picture.voters') : null;
}

/** @param {Shown} shown @param {boolean} showsState Whether cards with a log also show fields. @returns {Cast} */
export function castOf(shown, showsState) {
  const members = shown.frames[shown.at].members.map((member, _, all) => ({ ...member, group: labelOf(member, all) }));
  const frames = shown.frames.slice(shown.first);
  return {
    members,
    needs: members.map((_, i) => needsOf(frames.map(frame => frame.members[i]), showsState)),
    links: linksOf(members, shown),
    isRing: shown.frames.some(frame => frame.members.some(({ state }) => state.fields.some(({ key }) => key === 'ring'))),
  };
}

/** Orders the fields by importance: first those that change, and otherwise as the protocol lists them. @param {Needs} needs */
const rankedFields = ({ fields }) => fields.toSorted((a, b) => Number(b.changes) - Number(a.changes));

/**
 * Designs the cards, which have one size for each kind. The measures are those of picture.css.
 * @param {Cast} cast @param {typeof densities[number]} density @returns {Map<string, CardDesign>}
 */
export const designOf = ({ members, needs }, density) => new Map(members.map(({ name, kind }, i) => {
  const peers = needs.filter((_, other) => members[other].kind === kind);
  const cells = peers.some(({ hasLog }) => hasLog) ? density.cells : 0;
  const count = density.fields + (cells === 0 && density.cells > 0 ? 2 : 0); // without a log, there is room for more fields
  const isOutside = kind === 'client' || kind === 'resource';
  const padding = isOutside || kind === 'proposer' ? 2 : 1.4;
  const heading = Math.max(...peers.map(({ nameWidth, roleWidth }) => nameWidth + roleWidth)) + 2.2 + padding;
  const widths = peers.flatMap(peer => rankedFields(peer).slice(0, count)).map(({ width }) => width + 0.6 + padding);
  const limit = density.width + (isOutside && peers.length < 3 && count > 0 ? 3 : 0);
  const width = Math.min(limit, Math.max(heading, cells * 2.2 + padding, ...widths));
  const isStacked = heading > width;
  const rows = Math.min(count, Math.max(...peers.map(({ fields }) => fields.length)));
  const height = 2.6 + (isStacked ? 1.1 : 0) + 1.3 * rows + (cells > 0 ? 2.5 : 0) + (kind === 'resource' ? 1.6 : 0);
  const size = { w: width * density.font, h: height * density.font };
  return [name, { size, isStacked, rows, fields: rankedFields(needs[i]).map(({ key }) => key), logWidth: cells && width - padding }];
}));
