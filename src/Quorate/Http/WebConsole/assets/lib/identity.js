import { requestJson, token } from './api.js';
import { usePoll } from './poll.js';
import { useStore } from './store.js';

/** @returns {import('./poll.js').Poll<import('./types.js').Identity>} */
export const useIdentity = () => usePoll(signal => requestJson('api/login', { signal }), [useStore(token)]);
