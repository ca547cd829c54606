import { SYSTEM } from '../../api/client.ts';
import type { Undo } from '../../api/types.gen.ts';

export const DELETED = `${SYSTEM}/deletedResources`;
export const SETTINGS = `${SYSTEM}/recovery`;
export const OUTLOOK = `${SYSTEM}/recovery/outlook`;

/** Formats a capacity as Kubernetes does, such as 1Gi or 1.5Ti. */
export function formatBytes(bytes: number): string {
  const units = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi'];
  for (; bytes >= 1024 && units.length > 1; units.shift()) bytes /= 1024;
  return Number(bytes.toFixed(1)) + units[0]!;
}

/** Formats a recovery window as an environment declares it, such as 7d, 36h or off. */
export function formatWindow(seconds: number): string {
  const units = Object.entries({ d: 86_400, h: 3600, m: 60 });
  const [unit, length] = units.find(([, length]) => seconds % length === 0) ?? ['s', 1];
  return seconds ? `${seconds / length}${unit}` : 'off';
}

/** Says whether a deletion can be undone, and for how long. It has no date, because a plan may be read long after its deletion. */
export function undoText({ seconds, reason }: Undo): string {
  if (!seconds) return `cannot be undone: ${reason}`;
  const days = seconds / 86_400;
  return `can be undone for ${Number.isInteger(days) ? `${days} ${days > 1 ? 'days' : 'day'}` : formatWindow(seconds)} afterwards`;
}
