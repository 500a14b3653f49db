import { useRef } from 'preact/hooks';
import { requestJson } from '../../lib/api.js';
import { usePoll } from '../../lib/poll.js';

/** @import { Report } from './types.js' */
/** @import { Status } from '../../lib/types.js' */

const maxSamples = 900, maxEvents = 200;

/** Polls for new samples and events, and appends them to the earlier ones. Those outlast a restart of the member. */
export function useReport() {
  const known = useRef(/** @type {Report | undefined} */ (undefined));
  return usePoll(async signal => {
    const before = known.current;
    /** @type {Report} */
    const page = await requestJson('api/overview', { query: { after: before?.next }, signal, timeout: 5000 });
    return known.current = {
      ...page,
      samples: [...before?.samples ?? [], ...page.samples].slice(-maxSamples),
      events: [...before?.events ?? [], ...page.events].slice(-maxEvents),
    };
  }, []);
}

/** @param {Status} status */
export const kindOf = ({ protocol }) => protocol === 'caspaxos' ? 'registers' : protocol.startsWith('totem ') ? 'ring' : 'log';
