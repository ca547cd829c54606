/** Joins the words of a command, and quotes those that a shell would interpret. */
export function shellCommand(...words: string[]): string {
  return words.map((word) => (/^[\w./:=@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)).join(' ');
}
