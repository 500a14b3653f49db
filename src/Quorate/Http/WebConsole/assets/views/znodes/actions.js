import { h } from 'preact';
import { hasStatus } from '../../lib/api.js';
import { count } from '../../lib/format.js';
import { navigate, route } from '../../lib/route.js';
import { confirmAction } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { downloadExport, exportLine } from '../../values/export.js';
import { childPath, may, parentPath, permissions, readZnode, send } from './api.js';

/** @import { Child, Znode } from './types.js' */

/**
 * Asks before it deletes a znode and everything below it. The parent's ACL decides, so the znode itself may be unreadable.
 * @param {string} path
 * @param {Znode} [znode]
 */
export async function askToDelete(path, znode) {
  const shown = route.value;
  const subtree = znode?.stat.numChildren ? await send('/subtree', { query: { path } }) : undefined;
  if (route.value !== shown) return;
  const total = count(subtree?.count ?? 1, 'znode');
  confirmAction({
    title: subtree ? `Delete ${total}?` : 'Delete this znode?',
    body: h('p', null, h(Name, { text: path }), subtree && ` and the ${count(subtree.count - 1, 'znode')} below it`,
      ' will be deleted. This cannot be undone.',
      znode?.type === 'ephemeral' && ' The znode is ephemeral: if it represents a lock, its owner may not notice the loss.'),
    action: subtree ? `Delete ${total}` : 'Delete',
    run: async () => {
      const query = { path, zxid: subtree?.zxid, mzxid: znode?.stat.mzxid ?? 'any', aversion: znode?.stat.aversion };
      await send(subtree ? '/subtree' : '', { method: 'DELETE', query });
      toast(`Deleted ${total}.`);
      navigate('znodes', { path: parentPath(path) });
    },
  });
}

const hiddenReason = 'its data or ACL is hidden from you';

/**
 * Returns why `quorate load` could not recreate a znode, or null if it can.
 * @param {Znode} znode
 */
const obstacle = znode => /^\/zookeeper(\/|$)/.test(znode.path) ? 'it is maintained by the cluster'
  : znode.type === 'ephemeral' ? 'it is ephemeral'
    : znode.aclMasked || !may(znode, permissions.Read) ? hiddenReason : null;

/** @param {Znode} znode */
const lineOf = ({ path, type, ttlMs, acl, stat, bytes }) => exportLine({
  path, acl, ttlMs, container: type === 'container' || undefined, sequence: (stat.cversion + stat.numChildren) >>> 1 || undefined,
}, bytes);

/**
 * Downloads a znode and the listed children in the format of `quorate load`.
 * @param {Znode} znode
 * @param {Child[]} children
 */
export async function exportShown(znode, children) {
  if (obstacle(znode)) throw new Error(`This znode cannot be exported, because ${obstacle(znode)}.`);
  const shown = route.value, lines = [lineOf(znode)], hidden = [];
  for (const { name } of children) {
    try {
      const child = await readZnode(childPath(znode.path, name));
      if (!obstacle(child)) lines.push(lineOf(child));
      else if (obstacle(child) === hiddenReason) hidden.push(name);
    } catch (error) {
      if (hasStatus(error, 403)) hidden.push(name);
      else if (!hasStatus(error, 404)) throw error;
    }
  }
  const run = () => download(znode.path, lines, children.length + 1 - lines.length);
  if (hidden.length === 0) run();
  else if (route.value === shown) {
    confirmAction({
      title: `Export without ${count(hidden.length, 'protected znode')}?`, action: 'Export the rest', run,
      body: h('p', null, 'The file will not contain ', hidden.map(text => [h(Name, { text }), ', ']),
        'because the data or a digest in the ACL is hidden from you. To export everything, add an identity with the read and admin ',
        'permissions.'),
    });
  }
}

/** @type {(path: string, lines: ReturnType<typeof lineOf>[], omitted: number) => void} */
function download(path, lines, omitted) {
  downloadExport(`znodes${path === '/' ? '' : path.replaceAll('/', '-')}.jsonl`, { path }, lines, lines.length);
  toast(`Exported ${count(lines.length, 'znode')} from this page, without deeper levels.`
    + (omitted > 0 ? ` Left out: ${omitted} (ephemeral, built in, protected or deleted).` : ''));
}
