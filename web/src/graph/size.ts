// This file sizes a card for its name. The numbers follow the styles of a card in graph.css.
import { clipMiddle } from '../forms/text.ts';
import type { Box } from './box.ts';
import type { Size } from './geometry.ts';

/** The size of a card with a short name. */
export const CARD: Size = { width: 160, height: 48 };
const LINE = 17;
/** The width that a card needs beside its name, and that of the button for its parts. */
const BESIDE_NAME = 46;
const PARTS_BUTTON = 28;
/** A longer name continues on the next line. */
const MAX_LINE = 240;
/** A name loses its middle only beyond the length that Kubernetes allows for it. */
const MAX_NAME = 253;
/** Widths are multiples of this, so that more graphs have the same shape. */
const STEP = 16;

let pen: OffscreenCanvasRenderingContext2D | null | undefined;
const widths = new Map<string, number>();

/** Returns the width of a name in the font of the user's system. Outside a browser, it estimates that. */
export function widthOf(name: string): number {
  if (pen === undefined) {
    pen = typeof OffscreenCanvas === 'undefined' ? null : new OffscreenCanvas(1, 1).getContext('2d');
    if (pen) pen.font = '600 14px system-ui, sans-serif';
  }
  let width = 0;
  for (const letter of name) {
    if (!widths.has(letter)) widths.set(letter, pen?.measureText(letter).width ?? 9);
    width += widths.get(letter)!;
  }
  return width;
}

/** Divides a name into lines, after a hyphen, a dot or a space where it has one. */
export function linesOf(name: string): string[] {
  const lines = [''];
  const words = clipMiddle(name, MAX_NAME).split(/(?<=[-./ ])/);
  for (const piece of words.flatMap((word) => (widthOf(word) > MAX_LINE ? [...word] : word))) {
    if (widthOf(lines.at(-1) + piece) > MAX_LINE) lines.push(piece);
    else lines[lines.length - 1] += piece;
  }
  return lines;
}

export function sizeOf({ name, place, parts, fold }: Box): Size {
  const lines = linesOf(name);
  const longest = Math.ceil((Math.max(...lines.map(widthOf)) + BESIDE_NAME) / STEP) * STEP;
  // The second line of a fold, and a place, have more to say.
  const least = fold || place ? CARD.width + 3 * STEP : CARD.width;
  return {
    width: Math.max(longest, least) + (parts ? PARTS_BUTTON : 0),
    height: CARD.height + LINE * (lines.length - 1 + (place ? 1 : 0)),
  };
}
