import { h } from 'preact';
import { href } from '../../lib/route.js';
import { Name } from '../../ui/layout.js';
import { PrimitiveList } from '../data/list.js';
import { EntryList } from './entry-list.js';
import { EntryPage } from './entry-page.js';
import { GossipList } from './gossip-list.js';
import { History } from './history.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export function Maps({ params, status }) {
  const { group, name, key, keyType, show } = params, instance = JSON.stringify([group, name, key, keyType]);
  if (!name) return h(PrimitiveList, { params, status, onlyMaps: true });
  const trail = [{ label: group ? ['Maps in ', h(Name, { text: group })] : 'Maps', href: href('maps', { group }) }];
  if (status.groups.some(one => one.name === group && one.protocol === 'gossip')) {
    return h(GossipList, { key: JSON.stringify([group, name]), map: { group, name }, params, trail });
  }
  if (show === 'history') {
    const map = { label: h(Name, { text: name }), href: href('maps', { group, name }) };
    return h(History, { key: `${instance} history`, id: { group, name, key, keyType }, from: params.from, trail: [...trail, map] });
  }
  if (key === undefined) return h(EntryList, { key: instance, map: { group, name }, params, trail });
  const list = { label: h(Name, { text: name }), href: href('maps', { ...params, key: null, keyType: null }) };
  return h(EntryPage, { key: instance, id: { group, name, key, keyType }, trail: [...trail, list] });
}
