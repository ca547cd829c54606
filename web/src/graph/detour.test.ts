import { expect, test } from 'vitest';
import { cardBehind, withDetours } from './detour.ts';
import { layOut, type Layout } from './layout.ts';
import { ALL, pictureOf } from './picture.ts';
import { byKey, installation, tangle } from './samples.ts';

function hiddenLinks({ boxes, links }: Layout): string[] {
  const cards = [...boxes.values()].filter(({ isFrame }) => !isFrame);
  const hidden = links.filter((link) => link.from !== link.to && cardBehind(link, cards));
  return hidden.map(({ from, to }) => `${from} to ${to}`);
}

test('no link passes behind a card that is not one of its ends', () => {
  let mended = 0;
  for (let seed = 0; seed < 40; seed++) {
    const nodes = seed % 2 ? tangle(seed, 5 + seed, seed % 5) : installation(20 + 3 * seed, seed);
    const direct = layOut(pictureOf(byKey(nodes), [ALL]));
    const layout = withDetours(direct);
    mended += hiddenLinks(direct).length;
    expect(hiddenLinks(layout), `seed ${seed}`).toEqual([]);
    expect(layout.links.filter(({ path }) => /NaN/.test(path))).toEqual([]);
  }
  expect(mended).toBeGreaterThan(50);
});
