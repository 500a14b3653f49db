import { h } from 'preact';
import { href } from '../../lib/route.js';
import { Name } from '../../ui/layout.js';
import { EntryList } from './entry-list.js';
import { EntryPage } from './entry-page.js';
import { GossipList } from './gossip-list.js';
import { MapList } from './map-list.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export function Maps({ params, status }) {
  const { group, name, key, keyType } = params, instance = JSON.stringify([group, name, key, keyType]);
  const known = status.groups.find(one => one.name === group), isGossip = known?.protocol === 'gossip';
  if (!name) return h(MapList, { params, status, partitions: known?.partitions, isGossip });
  const trail = [{ label: group ? ['Maps in ', h(Name, { text: group })] : 'Maps', href: href('maps', { group }) }];
  if (isGossip) return h(GossipList, { key: JSON.stringify([group, name]), map: { group, name }, params, trail });
  if (key === undefined) return h(EntryList, { key: instance, map: { group, name }, params, trail });
  const list = { label: h(Name, { text: name }), href: href('maps', { ...params, key: null, keyType: null }) };
  return h(EntryPage, { key: instance, id: { group, name, key, keyType }, trail: [...trail, list] });
}
