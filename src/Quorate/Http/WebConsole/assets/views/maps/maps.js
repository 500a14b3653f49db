import { Fragment, h } from 'preact';
import { href } from '../../lib/route.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { EntryList } from './entry-list.js';
import { EntryPage } from './entry-page.js';
import { MapList } from './map-list.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export function Maps({ params, status }) {
  const { group, name, key, keyType } = params, instance = JSON.stringify([group, name, key, keyType]);
  const known = status.groups.find(one => one.name === group), isGossip = known?.protocol === 'gossip';
  if (!name) return h(MapList, { params, status, partitions: known?.partitions, isGossip });
  const trail = [{ label: group ? ['Maps in ', h(Name, { text: group })] : 'Maps', href: href('maps', { group }) }];
  if (isGossip) {
    return h(Fragment, null,
      h(PageHeader, { title: h(Name, { text: name }), trail }),
      h(Card, null, h(Empty, { title: 'The console cannot show the entries of a gossip group' },
        'They have no versions with which to check an edit. Read them with the .NET client or ', h('code', null, 'quorate export'), '.')));
  }
  if (key === undefined) return h(EntryList, { key: instance, map: { group, name }, params, trail });
  const list = { label: h(Name, { text: name }), href: href('maps', { ...params, key: null, keyType: null }) };
  return h(EntryPage, { key: instance, id: { group, name, key, keyType }, trail: [...trail, list] });
}
