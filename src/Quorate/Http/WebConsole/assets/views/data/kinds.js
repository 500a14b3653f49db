/**
 * The kinds of primitive, with the titles of the columns of their entries. A kind without a value either has a view of its own, or
 * stores nothing that can be listed.
 * @type {Record<string, {key?: string, value?: string, isSingle?: boolean, note?: string}>}
 */
export const kinds = {
  'map': {},
  'map-history': {},
  'variable': { value: 'Value', isSingle: true },
  'set': { value: 'Item' },
  'multimap': { key: 'Key', value: 'Value' },
  'tree': { key: 'Path', value: 'Value' },
  'list': { key: 'Index', value: 'Item' },
  'log': { key: 'Position', value: 'Record' },
  'counter': { value: 'Value', isSingle: true },
  'counter-map': { key: 'Key', value: 'Count' },
  'id-generator': { value: 'Highest reserved id', isSingle: true },
  'countdown': { value: 'Remaining', isSingle: true },
  'work-queue': {},
  'queue': {},
  'topic': { note: 'A topic delivers messages to its current subscribers, and keeps only the last one to continue its numbering.' },
  'lock': {},
  'reader-writer-lock': {},
  'semaphore': {},
  'election': {},
  'barrier': { note: 'The entries of a barrier are its waiting participants. It disappears when the last one leaves.' },
  'custom': { key: 'Key', value: 'Value' },
  'register': { value: 'Value', isSingle: true },
  'flag': { note: 'A flag is listed while it is enabled.' },
};
