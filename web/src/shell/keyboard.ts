/** Reports whether a key press is meant for the page, and not for a field, a dialog or the browser. */
export function isShortcut(event: KeyboardEvent): boolean {
  const modified = event.ctrlKey || event.metaKey || event.altKey;
  return !modified && !(event.target as Element).closest('input, textarea, select, dialog');
}
