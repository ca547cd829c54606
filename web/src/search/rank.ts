/** Something that the search can find. */
export interface Entry {
  title: string;
  kind: string;
  detail?: string;
  /** Further words by which it is found, but which are not shown. */
  keywords?: string;
  href: string;
  health?: string;
}

/**
 * Returns the entries that contain every word of the text, best first. A word counts most if it is the title, then if
 * it starts the title or a word of it, then if the title contains it, and least if only another of its texts does.
 * Equally good entries stay in their order.
 */
export function rank(entries: Entry[], text: string): Entry[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  return entries
    .map((entry) => ({ entry, cost: words.reduce((sum, word) => sum + costOf(entry, word), 0) }))
    .filter(({ cost }) => cost < Infinity)
    .sort((a, b) => a.cost - b.cost)
    .map(({ entry }) => entry);
}

function costOf({ title, kind, detail = '', keywords = '' }: Entry, word: string): number {
  const name = title.toLowerCase();
  const at = name.indexOf(word);
  if (at < 0) return `${kind} ${detail} ${keywords}`.toLowerCase().includes(word) ? 4 : Infinity;
  if (at === 0) return name === word ? 0 : 1;
  return [...' -_./'].some((separator) => name.includes(separator + word)) ? 2 : 3;
}
