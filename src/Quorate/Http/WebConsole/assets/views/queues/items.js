import { h } from 'preact';
import { request } from '../../lib/api.js';
import { count } from '../../lib/format.js';
import { route } from '../../lib/route.js';
import { confirmAction } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { fromBase64 } from '../../values/bytes.js';
import { ValuePreview } from '../../values/preview.js';

/** @import { Item, Queue } from '../coordination/types.js' */

/** @type {(method: string, queue: Queue, key: string, digest?: string) => Promise<Response>} */
const send = (method, { group, name }, key, digest) => request('api/queues/', { method, query: { group, name, key, digest } });

/** @type {(verb: string, response: Response) => Promise<void>} */
const report = async (verb, response) => toast(`${verb} ${count((await response.json()).count, 'dead letter')}.`);

/** @param {Item} item */
export const previewOf = item => h('div', { class: 'queue-value' }, h(ValuePreview, { bytes: fromBase64(item.preview), size: item.size }));

/** @type {(queue: Queue, item: Item, isDead: boolean) => Promise<Uint8Array>} */
export const readValue = async (queue, item, isDead) => {
  const start = fromBase64(item.preview);
  if (start.length === item.size) return start;
  const response = await send('GET', queue, `${isDead ? 'dead' : 'items'}/${item.id}`);
  return fromBase64((await response.json()).base64);
};

/** @type {(queue: Queue, item: Item) => Promise<void>} */
export const retry = async (queue, item) => {
  await send('POST', queue, `dead/${item.id}/retry`);
  toast(`Item ${item.id} is back in the queue.`);
};

/** @type {(queue: Queue, item: Item) => void} */
export const confirmDiscard = (queue, item) => confirmAction({
  title: `Discard dead letter ${item.id}?`,
  action: 'Discard',
  body: [previewOf(item), h('p', null, 'It is removed from ', h(Name, { text: queue.name }), '. This cannot be undone.')],
  run: async () => {
    await send('DELETE', queue, `dead/${item.id}`);
    toast(`Discarded dead letter ${item.id}.`);
  },
});

/** @param {Queue} queue */
export const confirmRetryAll = queue => confirmAction({
  title: 'Retry all dead letters?',
  action: 'Retry all',
  body: h('p', null, h(Name, { text: queue.name }), ` has ${count(queue.deadLetters, 'dead letter')}. `,
    'Every dead letter that no worker holds returns to the queue with its attempts reset, including any that arrive before you confirm.'),
  run: async () => report('Retried', await send('POST', queue, 'dead/retry')),
});

/** @param {Queue} queue */
export async function confirmDiscardAll(queue) {
  const shown = route.value;
  /** @type {{count: number, digest: string}} */
  const letters = await (await send('GET', queue, 'dead/digest')).json();
  if (route.value !== shown) return;
  confirmAction({
    title: `Discard ${count(letters.count, 'dead letter')}?`,
    action: 'Discard all',
    body: h('p', null, 'All dead letters of ', h(Name, { text: queue.name }),
      ' are removed. This cannot be undone. If one arrives or leaves before you confirm, nothing is removed.'),
    run: async () => report('Discarded', await send('DELETE', queue, 'dead', letters.digest)),
  });
}
