'use strict';
// Polls the member's status every two seconds and displays it. Values from the cluster are inserted as text, never as HTML.
const every = 2000, timeout = 5000;
const at = id => document.getElementById(id);
const number = n => n == null ? '?' : n.toLocaleString('en');
const clock = time => new Date(time).toISOString().slice(11, 19) + ' UTC'; // as the log has it
let last = null, lostAt = null;

function bytes(n) {
  if (n == null) return '?';
  const units = ['bytes', 'kB', 'MB', 'GB', 'TB', 'PB'];
  let i = 0;
  while (n >= 1000 && i < units.length - 1) { n /= 1000; i++; }
  return (i > 0 && n < 10 ? n.toFixed(1) : Math.round(n)) + ' ' + units[i];
}

function element(name, text, look) {
  const made = document.createElement(name);
  made.textContent = text;
  if (look) made.className = look;
  return made;
}

function cell(label, text, detail, look) {
  const made = element('td', text, look);
  made.dataset.label = label;
  if (detail) made.append(element('small', detail));
  return made;
}

function stateOf(status, m) {
  if (!m.linked) return ['missing', [m.since ? 'since ' + clock(m.since) : '', m.why].filter(Boolean).join(': '), 'bad'];
  if (m.id === status.leader && status.protocol === 'pbft') return ['primary', '', 'leads'];
  if (m.id === status.leader && status.protocol !== 'totem') return ['leader', '', 'leads'];
  if (m.id === status.id && !status.serving) return [status.role, 'serves no clients', 'bad'];
  if (status.protocol.startsWith('totem ')) return [m.voter ? 'on the ring' : 'not on the ring', ''];
  return [m.voter ? 'voter' : 'learner', ''];
}

function nameOf(status, m) {
  const made = cell('member', '', [m.address, m.labels].filter(Boolean).join(' · '));
  const name = 'member ' + m.id;
  if (m.http && m.id !== status.id) {
    const link = element('a', name);
    link.href = (m.http.startsWith('https://') ? '' : 'http://') + m.http + '/';
    made.prepend(link);
  } else made.prepend(name);
  return made;
}

function groupState(g) {
  if (g.state !== 'serving' || !g.silent) return g.state;
  return g.silent === g.partitions ? 'unavailable' : 'degraded';
}

function showGroups(groups) {
  at('groups').hidden = groups.length === 0;
  at('groups').tBodies[0].replaceChildren(...groups.map(g => {
    const row = document.createElement('tr');
    const silent = g.silent ? `${g.silent} ${g.silent === 1 ? 'is' : 'are'} unavailable on this member` : '';
    const wrong = [silent, g.trouble].filter(Boolean).join('; ');
    row.append(
      cell('partition group', g.name, g.protocol),
      cell('state', groupState(g) + (g.moving ? `, ${number(g.moving)} moving` : ''), wrong, wrong ? 'bad' : ''),
      cell('partitions', number(g.partitions)),
      cell('local replicas', number(g.held)),
      cell('led here', number(g.led)),
      cell('data', bytes(g.dataBytes)));
    return row;
  }));
}

function dataOf(status) {
  const own = status.defaultGroupBytes ?? status.dataBytes, sizes = (status.groups || []).map(g => g.dataBytes);
  if (sizes.length === 0) return bytes(own);
  const total = bytes(sizes.reduce((sum, n) => sum + (n ?? 0), own));
  return `${sizes.some(n => n == null) ? 'at least ' : ''}${total}, ${bytes(own)} of it in the default group`;
}

function show(status) {
  document.title = 'Quorate: ' + status.summary;
  at('asked').textContent = `as reported by member ${status.id} at ${clock(status.time || Date.now())}`;
  at('summary').textContent = status.summary;
  at('summary').dataset.level = status.level;
  at('members').replaceChildren(...status.members.map(m => {
    const row = document.createElement('tr');
    const [state, detail, look] = stateOf(status, m);
    row.append(
      nameOf(status, m),
      cell('state', state, detail, look),
      m.lowSpace ? cell('free disk space', 'full', bytes(m.freeBytes) + ' free', 'bad')
        : cell('free disk space', bytes(m.freeBytes), m.diskBytes == null ? '' : 'of ' + bytes(m.diskBytes)),
      cell('requests/s', number(m.requestsPerSecond)),
      cell('connections', number(m.connections)),
      cell('applied index', number(m.applied)),
      cell('behind', number(m.behind), '', m.lags ? 'bad' : ''));
    return row;
  }));
  hideEmpty();
  showGroups(status.groups || []);
  const facts = [
    ['protocol', status.protocol], ['term', number(status.term)], ['sessions', number(status.sessions)], ['znodes', number(status.nodes)],
    ['data', dataOf(status)], ['storage', status.storage], ['ZooKeeper clients', status.zooKeeper],
    ['version', status.version], ['cluster', status.cluster]];
  at('facts').replaceChildren(...facts.map(([name, value]) => {
    const pair = document.createElement('div');
    pair.append(element('dt', name), element('dd', value));
    return pair;
  }));
}

// Hides the columns for which the protocol reports no values.
function hideEmpty() {
  const rows = [...at('members').parentElement.rows];
  for (let i = 2; i < rows[0].cells.length; i++) {
    const empty = rows.slice(1).every(row => row.cells[i].textContent === '?');
    for (const row of rows) row.cells[i].hidden = empty;
  }
}

async function ask() {
  let trouble = '';
  try {
    const answer = await fetch('api/status', { cache: 'no-store', signal: AbortSignal.timeout(timeout) });
    if (answer.ok) show(last = await answer.json());
    else trouble = answer.status === 503 ? (await answer.json()).error : `it returned ${answer.status} ${answer.statusText}`;
  } catch (error) {
    trouble = error.name === 'TimeoutError' ? 'the request timed out' : 'it cannot be reached';
  }
  lostAt = trouble ? lostAt || Date.now() : null;
  at('unreachable').hidden = !trouble;
  at('unreachable').textContent = trouble && `No response from this member since ${clock(lostAt)}: ${trouble}.` + (last ? ' Its last known status is shown below.' : '');
  at('told').className = trouble ? 'old' : '';
  setTimeout(ask, every);
}
ask();
