import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { request, requestJson } from '../../lib/api.js';
import { count, dateTime, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href } from '../../lib/route.js';
import { Button, TextField } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { ErrorNotice, loaded, toast, useAction } from '../../ui/feedback.js';
import { Badge, Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';

/** @import { Job, JobStatus, Jobs as JobList } from '../../lib/responses.js' */

/** @param {import('preact').ComponentChildren} text */
const detail = text => h('small', { class: 'coordination-detail' }, text);

/** @type {(text: string, job: Pick<Job, 'name' | 'scope'>) => string} */
const labelOf = (text, { name, scope }) => `${text}: ${name}${scope ? ` in ${scope}` : ''}`;

export function Jobs() {
  const poll = usePoll(signal => /** @type {Promise<JobList>} */ (requestJson('api/jobs', { signal })), []);
  const { busy, error, run } = useAction();
  const [canceling, setCanceling] = useState(/** @type {Job | null} */ (null));
  const [finding, setFinding] = useState(/** @type {Job | null} */ (null));

  /** @type {(job: Job, key: string, text: string, done: string) => import('preact').ComponentChild} */
  const action = ({ name, scope }, key, text, done) => h(Button, {
    disabled: busy, label: labelOf(text, { name, scope }),
    onClick: () => run(() => request('api/jobs/', { method: 'POST', query: { name, key, scope } }).then(() => toast(done))),
  }, text);

  return h(Fragment, null,
    h(PageHeader, { title: 'Jobs', description: 'The scheduled and one-off jobs of your applications. Times are in UTC.' }),
    h(ErrorNotice, { error }),
    canceling && h(CancelDialog, { scope: canceling.scope, onClose: () => setCanceling(null) }),
    finding && h(FindDialog, { scope: finding.scope, onClose: () => setFinding(null) }),
    h(Card, null, loaded(poll, ({ jobs }) => table({
      label: 'Jobs', rows: jobs, key: job => job.queue,
      empty: h(Empty, { title: 'No jobs' }, 'A job is listed when an application that calls AddQuorateJob has started.'),
      columns: [
        { title: 'Name', cell: title },
        { title: 'Instances', cell: instances },
        { title: 'Next run', cell: nextRun },
        { title: 'Last run', cell: lastRun },
        { title: 'Last error', cell: lastError },
        { title: 'Queue', cell: queue },
        {
          title: 'Actions', kind: 'actions',
          cell: job => [
            job.argumentsMap && h(Button, { label: labelOf('Find a job', job), onClick: () => setFinding(job) }, 'Find a job'),
            job.argumentsMap ? h(Button, { label: labelOf('Cancel a job', job), onClick: () => setCanceling(job) }, 'Cancel a job')
              : action(job, 'run', 'Run now', 'One run was added to the queue.'),
            job.paused ? action(job, 'resume', 'Resume', 'The job was resumed.') : action(job, 'pause', 'Pause', 'The job was paused.'),
          ],
        },
      ],
    }))));
}

/** @param {{scope?: string, onClose: () => void}} props */
function CancelDialog({ scope, onClose }) {
  const [id, setId] = useState('');
  const onSubmit = () => request('api/jobs/', { method: 'POST', query: { name: id, key: 'cancel', scope } })
    .then(() => toast('The job was canceled.'));
  return h(Dialog, { title: 'Cancel a one-off job', action: 'Discard the job', danger: true, onSubmit, onClose },
    h(TextField, { label: 'Job id', value: id, onChange: setId, required: true, hint: 'A job that is running cannot be canceled.' }));
}

/** @param {{scope?: string, onClose: () => void}} props */
function FindDialog({ scope, onClose }) {
  const [id, setId] = useState('');
  const [job, setJob] = useState(/** @type {JobStatus | null} */ (null));
  const { busy, error, run } = useAction();
  const onClick = () => run(async () => {
    setJob(null);
    setJob(await /** @type {Promise<JobStatus>} */ (requestJson('api/jobs/', { query: { name: id, key: 'status', scope } })));
  });
  const onSubmit = () => request('api/jobs/', { method: 'POST', query: { name: job?.id, key: 'stop', scope } })
    .then(() => toast('The job was stopped.'));
  if (job) {
    return h(Dialog, { title: h(Name, { text: job.id }), action: 'Stop and discard the job', danger: true, onSubmit, onClose },
      h('p', null, h(Name, { text: job.name }), ` is ${job.state}, with ${count(job.attempts, 'attempt')}. Due: ${dateTime(job.due)}`),
      job.error && h('p', null, job.error));
  }
  return h(Dialog, { title: 'Find a one-off job', onClose },
    h(TextField, { label: 'Job id', value: id, onChange: setId, required: true }),
    h(Button, { disabled: busy || !id, onClick }, 'Show its status'),
    h(ErrorNotice, { error }));
}

/** @param {Job} job */
const title = ({ name, scope, schedule, timeZone, argumentsMap }) => [
  h(Name, { text: name }),
  scope && detail(['Scope ', h(Name, { text: scope })]),
  detail(argumentsMap ? 'One-off' : [h('code', null, schedule), ` ${timeZone}`]),
];

/** @param {Job} job */
const instances = ({ instances: running, movedTo }) =>
  running > 0 ? number(running) : movedTo ? ['Moved to ', h(Name, { text: movedTo })] : h(Badge, { tone: 'warning' }, 'None');

/** @param {Job} job */
const nextRun = ({ paused, nextRun }) => paused ? h(Badge, { tone: 'warning' }, 'Paused') : nextRun ? dateTime(nextRun) : 'None';

/** @param {Job} job */
function lastRun({ lastRun: run }) {
  if (!run) return 'None';
  const outcome = !run.finished ? h(Badge, null, 'Not finished')
    : run.error ? h(Badge, { tone: 'error' }, 'Failed') : h(Badge, { tone: 'ok' }, 'Succeeded');
  return [outcome, detail([dateTime(run.started), ' on ', h(Name, { text: run.machine })])];
}

/** @param {Job} job */
const queue = ({ queue: name, pending, deadLetters, delayed = 0, argumentsMap }) => [
  h('a', { href: argumentsMap ? href('maps', { name: argumentsMap }) : href('queues', { name }) }, `${number(pending)} pending`),
  delayed > 0 && detail(`${number(delayed)} of them delayed`),
  deadLetters > 0 && detail(h('a', { href: href('queues', { name, show: 'dead' }) }, count(deadLetters, 'dead letter'))),
];

/** @param {Job} job */
function lastError({ lastFailure: run }) {
  return run ? [run.error, detail(dateTime(run.finished ?? run.started))] : 'None';
}
