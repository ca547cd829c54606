import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import type { Plugin } from 'vite';

function filesIn(dir: string): string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((name) => join(dir, name));
}

/** Returns the bytes that a browser receives if it loads every file of a build, except for the licences. */
export function compressedSize(dir: string): number {
  const sent = filesIn(dir).filter((file) => /\.(br|html|svg)$/.test(file));
  return sent.reduce((sum, file) => sum + readFileSync(file).length, 0);
}

/** Writes a compressed copy beside each script and style sheet, which the server sends to browsers that accept it. */
export function brotli(): Plugin {
  return {
    name: 'brotli',
    apply: 'build',
    writeBundle({ dir = '' }) {
      for (const file of filesIn(dir).filter((file) => /\.(js|css)$/.test(file))) {
        const params = { [constants.BROTLI_PARAM_MODE]: constants.BROTLI_MODE_TEXT };
        writeFileSync(file + '.br', brotliCompressSync(readFileSync(file), { params }));
      }
    },
  };
}
