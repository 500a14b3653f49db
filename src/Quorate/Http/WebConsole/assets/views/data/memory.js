import { h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { bytes } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { Card, Facts } from '../../ui/layout.js';

/** @param {string} name */
const titleOf = name => name[0].toUpperCase() + name.slice(1).replaceAll('-', ' ');

/** Shows what uses the memory budget, including what is not a primitive. The list of primitives reports an outage. */
export function MemoryUsage() {
  /** @type {import('../../lib/poll.js').Poll<import('../../lib/responses.js').MemoryUsage>} */
  const { data } = usePoll(signal => requestJson('api/memory', { signal }), []);
  return !data ? null : h(Card, { title: `Memory of member ${data.member}: ${bytes(data.used)} of ${bytes(data.budget)}` },
    h(Facts, {
      items: data.parts.filter(part => part.bytes > 0)
        .map(part => /** @type {[string, string]} */ ([titleOf(part.name), bytes(part.bytes)])),
    }));
}
