/** Shortens a user's text to what fits its place on the page. */
export function clip(text = '', limit = 200): string {
  return text.length > limit ? text.slice(0, limit) + '…' : text;
}
