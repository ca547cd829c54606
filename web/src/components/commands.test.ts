import { expect, test } from 'vitest';
import { shellCommand } from './commands.ts';

test("a user's text stays one word of a command", () => {
  expect(shellCommand('radial', 'why', 'app/shop', "it's; $(x)", '')).toBe(`radial why app/shop 'it'\\''s; $(x)' ''`);
});
