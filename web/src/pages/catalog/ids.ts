import { keyOf } from '../../api/client.ts';

/** Returns the name of the resource group in an id. */
export function groupOf(id: string): string {
  return /\/resourceGroups\/([^/]+)/i.exec(id)?.[1] ?? '';
}

export function sameId(a?: string, b?: string): boolean {
  return keyOf(a) === keyOf(b);
}

/** Returns a copy of a list in the alphabetical order of a text. */
export function sortedBy<T>(list: T[], text: (item: T) => string): T[] {
  const collator = new Intl.Collator('en', { numeric: true });
  return list.toSorted((a, b) => collator.compare(text(a), text(b)));
}
