import { ExactNumber } from './json.ts';

const PIECES = [
  ...[
    'yes',
    'No',
    'ON',
    'y',
    'null',
    '~',
    'true',
    '1.10',
    '0o7',
    '0x1F',
    '1e3',
    '1_000',
    '12:30',
    '2024-01-01',
    '.inf',
  ],
  ...[
    '<<',
    '=',
    '-',
    '- a',
    '? ',
    ': ',
    ' #',
    '"',
    "'",
    '\\',
    '\n',
    '\r',
    '\t',
    ' ',
    '*',
    '&',
    '!',
    '|',
    '>',
    '%',
    '@',
  ],
  ...['{', '[', ',', '---', '//', '/*', '\x7f', '\x85', '\u2028', '\ufeff', 'é', '😀', 'word', 'a/b', '__proto__'],
];

/** Generates awkward JSON values for tests, the same ones for the same seed. */
export class Generator {
  constructor(private state: number) {}

  below(limit: number): number {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * limit);
  }

  list<T>(limit: number, item: (index: number) => T): T[] {
    return Array.from({ length: this.below(limit + 1) }, (_, index) => item(index));
  }

  text(): string {
    return this.list(3, () => PIECES[this.below(PIECES.length)]).join('');
  }

  /** Returns an odd integer beyond 2^53, which a JavaScript number cannot hold. */
  largeInteger(): ExactNumber {
    return new ExactNumber(String(2n ** 53n + BigInt(2 * this.below(1e9) + 1)));
  }

  value(depth = 3): unknown {
    const kinds = [
      () => this.text(),
      () => this.text(),
      () => [null, true, false, -1.5, this.below(100), this.largeInteger()][this.below(6)],
      () => this.list(3, () => this.value(depth - 1)),
      () => Object.fromEntries(this.list(3, () => [this.text(), this.value(depth - 1)])),
    ];
    return kinds[this.below(depth ? kinds.length : 3)]!();
  }
}
