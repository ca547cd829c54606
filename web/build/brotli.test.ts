import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'vite';
import { expect, onTestFinished, test } from 'vitest';
import { brotli, compressedSize } from './brotli.ts';

/** Builds a script with some bytes that cannot be compressed, and returns the size of the result. */
async function buildWith(bytes: number): Promise<number> {
  const root = mkdtempSync(join(tmpdir(), 'radial-build-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const noise = createHash('shake128', { outputLength: bytes }).digest('base64');
  const input = join(root, 'main.js');
  writeFileSync(input, `console.log('${noise}')`);
  await build({
    root,
    configFile: false,
    logLevel: 'silent',
    plugins: [brotli()],
    build: { rolldownOptions: { input } },
  });
  return compressedSize(join(root, 'dist'));
}

test('the size of a build is that of its compressed files', async () => {
  expect((await buildWith(30_000)) / 30_000).toBeCloseTo(1, 1);
});
