import { DRIFTED } from '../api/marks.ts';

/** The values of health, from best to worst. The server decides which one a node has, and drift replaces only Ready. */
export const healths = ['Ready', DRIFTED, 'Unknown', 'Progressing', 'Degraded', 'Failed'] as const;

/** Returns a number that is higher for worse health. An unfamiliar value counts as Unknown. */
export function severityOf(health: string): number {
  const severity = (healths as readonly string[]).indexOf(health);
  return severity < 0 ? healths.indexOf('Unknown') : severity;
}
