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
      if (znode) await requireUnchanged(znode);
      if (subtree) await send('/subtree', { method: 'DELETE', query: { path, zxid: subtree.zxid } });
      else await send('', { method: 'DELETE', query: { path, mzxid: znode?.stat.mzxid ?? 'any' } });
      toast(`Deleted ${total}.`);
      navigate('znodes', { path: parentPath(path) });
    },
  });
}

/**
 * Checks what the conditions of a delete do not cover: the ACL, and a change before the subtree was counted.
 * @param {Znode} shown
 */
async function requireUnchanged({ path, stat }) {
  const now = (await send('', { query: { path, known: stat.mzxid } })).stat;
  if (now.mzxid !== stat.mzxid || now.aversion !== stat.aversion)
    throw new Error(`Another client has changed ${path}. Cancel, and review the znode before you delete it.`);
}

/**
 * Returns why `quorate load` could not recreate a znode, or null if it can.
 * @param {Znode} znode
 */
const obstacle = znode => /^\/zookeeper(\/|$)/.test(znode.path) ? 'it is maintained by the cluster'
  : znode.type === 'ephemeral' ? 'it is ephemeral'
    : znode.aclMasked || !may(znode, permissions.Read) ? 'its data or ACL is hidden from you' : null;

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
  const lines = [lineOf(znode)];
  for (const { name } of children) {
    const child = await readZnode(childPath(znode.path, name)).catch(error => {
      if (!hasStatus(error, 403) && !hasStatus(error, 404)) throw error;
    });
    if (child && !obstacle(child)) lines.push(lineOf(child));
  }
  downloadExport(`znodes${znode.path === '/' ? '' : znode.path.replaceAll('/', '-')}.jsonl`, { path: znode.path }, lines, lines.length);
  const omitted = children.length + 1 - lines.length;
  toast(`Exported ${count(lines.length, 'znode')} from this page, without deeper levels.`
    + (omitted > 0 ? ` Left out: ${omitted} (ephemeral, built in, protected or deleted).` : ''));
}
