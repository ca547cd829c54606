/** A piece of a text. Together, the tokens of a text are exactly that text. */
export interface Token {
  text: string;
  kind?: 'key' | 'string' | 'literal' | 'comment';
}

const ENTRY = /^( *(?:- +)*)(?:("(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'#{[][^\s]*?)(:(?: +|$)))?(.*)$/;
const LITERAL = /^(-?\d[\d.]*|true|false|null|~|\{\}|\[\])$/;

/** Splits YAML in block style into the parts that get a colour. */
export function highlightYaml(yaml: string): Token[] {
  const tokens: Token[] = [];
  // The lines below a value that are indented further than its entry continue it, whatever they look like.
  let continued = Infinity;
  for (const line of yaml.split(/(?<=\n)/)) {
    const content = line.replace(/\n$/, '');
    const [, indent = '', key = '', colon = '', value = ''] = ENTRY.exec(content) ?? ['', '', '', '', content];
    if (!content.trim() || content.search(/\S/) > continued) {
      tokens.push({ text: line, kind: 'string' });
      continue;
    }
    const kind = value.startsWith('#') ? 'comment' : LITERAL.test(value) ? 'literal' : 'string';
    continued = value && kind === 'string' ? (key ? indent.length : indent.lastIndexOf('-')) : Infinity;
    if (continued < 0) continued = Infinity;
    tokens.push({ text: indent }, { text: key, kind: 'key' }, { text: colon }, { text: value, kind });
    tokens.push({ text: line.slice(content.length) });
  }
  return tokens.filter(({ text }) => text);
}
