import { SYSTEM } from '../../api/client.ts';
import type { Undo } from '../../api/types.gen.ts';

export const DELETED = `${SYSTEM}/deletedResources`;
export const OUTLOOK = `${SYSTEM}/recovery/outlook`;

/** Formats a capacity as Kubernetes does, such as 1Gi or 1.5Ti. */
export function formatBytes(bytes: number): string {
  const units = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi'];
  for (; bytes >= 1024 && units.length > 1; units.shift()) bytes /= 1024;
  return Number(bytes.toFixed(1)) + units[0]!;
}

/** Says whether a deletion that happens now can be undone, and until when. */
export function undoText({ seconds, reason, limited }: Undo): string {
  if (!seconds) return `cannot be undone: ${reason}`;
  const end = new Date(Date.now() + seconds * 1000).toLocaleString('en-GB', {
    dateStyle: 'medium',
    timeStyle: 'short',
  });
  return `can be undone until ${end}${limited ? ", or until the environment's size limit needs the room" : ''}`;
}
