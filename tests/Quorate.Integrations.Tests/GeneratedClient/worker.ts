// Uses only what the description declares: the compiler rejects any other route, parameter or field.
import createClient from 'openapi-fetch';
import type { paths } from './api.js';

declare const process: { argv: string[] };
const api = createClient<paths>({ baseUrl: process.argv[2] });

function check<T>(result: { data?: T; error?: { error: string } }): T {
  if (result.error) throw new Error(result.error.error);
  return result.data as T;
}

const path = { name: 'mails/out' };
check(await api.POST('/api/queues/{name}/items', { params: { path }, body: { to: 'ada' } }));
const item = check(await api.POST('/api/queues/{name}/take', { params: { path, query: { wait: '10s', maxAttempts: 3 } } }))!;
const held = { path: { ...path, item: item.id }, query: { token: item.token, lease: '1m' } };
const extended = check(await api.PUT('/api/queues/{name}/items/{item}', { params: held }));
check(await api.DELETE('/api/queues/{name}/items/{item}', { params: held }));
const depth = check(await api.GET('/api/queues/{name}', { params: { path } }));
console.log(JSON.stringify(item.value), item.attempt, extended.seconds, depth.count);

const { fence } = check(await api.POST('/api/elections/{name}', { params: { path, query: { candidate: 'node' } } }));
check(await api.PUT('/api/elections/{name}', { params: { path, query: { fence } } }));
console.log(check(await api.GET('/api/elections/{name}', { params: { path } })).holder);
check(await api.DELETE('/api/elections/{name}', { params: { path, query: { fence } } }));

const events = check(await api.GET('/api/topics/{name}', { params: { path }, parseAs: 'stream' }))!;
const reader = events.pipeThrough(new TextDecoderStream()).getReader();
let text = '';
const readUntil = async (pattern: RegExp) => {
  while (!pattern.test(text)) text += (await reader.read()).value;
  return pattern.exec(text)![1];
};
await readUntil(/event: (synchronized)/);
check(await api.POST('/api/topics/{name}', { params: { path }, body: [1, 2] }));
console.log(await readUntil(/event: message\ndata: (.*)\n/));
await reader.cancel();

console.log(check(await api.GET('/api/status')).members[0].voter, check(await api.GET('/api/jobs')).jobs.length);
