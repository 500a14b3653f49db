// Turns the manual's Markdown into elements. Only the parser of the library is used, so no text is ever parsed as markup.
import { h } from 'preact';
import { request } from '../../lib/api.js';
import { href } from '../../lib/route.js';

/** @import { ComponentChildren as Content } from 'preact' */
/** @import { MarkedToken, Token } from 'marked' */

/** Matches the pages that Quorate.csproj embeds. */
export const embedded = /^(README|(start|build|run|zookeeper|reference)(\/[a-z-]+)+)\.md$/;

/** Returns the link to a page of the manual. @param {string} target A path such as run/backup.md#restore. */
export function manualHref(target) {
  const [path, section] = target.split('#');
  return href('manual', { path, section });
}

/** @param {string} path @param {AbortSignal} signal */
export async function readPage(path, signal) {
  if (!embedded.test(path)) throw new Error('The manual has no such page.');
  const url = new URL(`../../manual/${path}`, import.meta.url);
  const [{ lexer }, response] = await Promise.all([import('marked'), request(url.href, { signal })]);
  return lexer(await response.text());
}

/** @type {(tokens: Token[] | undefined, path: string) => Content} */
export const renderPage = (tokens, path) => tokens?.map(token => render(/** @type {MarkedToken} */ (token), path));

/** @type {(token: MarkedToken, path: string) => Content} */
function render(token, path) {
  const content = 'tokens' in token ? renderPage(token.tokens, path) : 'text' in token && token.text;
  switch (token.type) {
    case 'heading': return h(`h${token.depth}`, { id: `manual-${slugOf(token.text)}` }, content);
    case 'paragraph': return h('p', null, content);
    case 'blockquote': case 'strong': case 'em': return h(token.type, null, content);
    case 'codespan': return h('code', null, content);
    case 'code': return h('pre', { tabIndex: 0 }, content);
    case 'list': return h(token.ordered ? 'ol' : 'ul', token.start ? { start: token.start } : null,
      token.items.map(item => h('li', null, renderPage(item.tokens, path))));
    case 'table': return h('div', { class: 'manual-table', tabIndex: 0 }, h('table', null,
      h('thead', null, h('tr', null, token.header.map(cell => h('th', { scope: 'col' }, renderPage(cell.tokens, path))))),
      h('tbody', null, token.rows.map(row => h('tr', null, row.map(cell => h('td', null, renderPage(cell.tokens, path))))))));
    case 'link': return linkTo(token.href, path, content);
    case 'image': case 'def': return null;
    case 'html': return token.text.startsWith('<!--') ? null : content;
    default: return content;
  }
}

/**
 * Source files and the pages on internals are not embedded, so a link to one is plain text.
 * @type {(to: string, path: string, content: Content) => Content}
 */
function linkTo(to, path, content) {
  if (/^https?:/.test(to)) return h('a', { href: to, rel: 'noreferrer' }, content);
  const { pathname, hash } = new URL(to, `file:///docs/${path}`), page = pathname.slice('/docs/'.length);
  const isEmbedded = pathname.startsWith('/docs/') && embedded.test(page);
  return isEmbedded ? h('a', { href: manualHref(page + decodeURIComponent(hash)) }, content) : content;
}

/** Derives the anchor of a heading as GitHub does. @param {string} text */
export const slugOf = text => text.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');
