import { h } from 'preact';
import { request } from '../../lib/api.js';
import { sentence } from '../../lib/format.js';
import { Button } from '../../ui/controls.js';
import { ErrorNotice, useAction } from '../../ui/feedback.js';
import { Card } from '../../ui/layout.js';

/**
 * Shows what a cluster that uses --join is doing by itself, and lets an operator pause that.
 * @param {{status: import('../../lib/types.js').Status}} props
 */
export function Autopilot({ status: { autopilot, autopilotPaused: isPaused } }) {
  const { busy, error, run } = useAction();
  const onClick = () => run(() => request(`api/autopilot/${isPaused ? 'resume' : 'pause'}`, { method: 'POST' }));
  return h(Card, { title: 'Autopilot', actions: h(Button, { disabled: busy, onClick }, isPaused ? 'Resume' : 'Pause') },
    h(ErrorNotice, { error }),
    h('p', null, autopilot ? sentence(autopilot) : 'No change is in progress. The cluster admits and replaces members by itself.'));
}
