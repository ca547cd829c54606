import { SYSTEM, type Client } from '../../api/client.ts';
import type { Cluster } from '../../api/types.gen.ts';

export const CLUSTER_ID = /\/System\.Resources\/clusters\/[^/]+$/i;

/** Returns the registered members. Only the response to a registration has a join token, so these have none. */
export function readMembers(api: Client, signal: AbortSignal): Promise<Cluster[]> {
  return api.list<Cluster>(`${SYSTEM}/clusters`, { signal });
}

/** Returns the time since a moment in its largest whole unit. */
export function ageOf(time: string, now = Date.now()): string {
  const hours = Math.floor((now - Date.parse(time)) / 3_600_000);
  if (hours < 1) return 'less than an hour';
  const [count, unit] = hours < 24 ? [hours, 'hour'] : [Math.floor(hours / 24), 'day'];
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}
