import type { OverviewPage, Status } from '../../lib/responses.js';

export type { Advice, LoadSample as Sample, MemberDetails as Details, OverviewPage as Report } from '../../lib/responses.js';

/** What the parts of the overview receive. */
export interface Props {
  status: Status;
  report: OverviewPage;
}
