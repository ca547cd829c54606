import { expect, test } from 'vitest';
import { ALL } from './box.ts';
import { cardBehind, routeAround, withDetours } from './detour.ts';
import { layOut, type Layout } from './layout.ts';
import { pictureOf } from './picture.ts';
import { byKey, installation, microservices, tangle } from './samples.ts';

function hiddenLinks({ boxes, links }: Layout): string[] {
  const cards = [...boxes.values()].filter(({ isFrame }) => !isFrame);
  const hidden = links.filter((link) => link.from !== link.to && cardBehind(link, cards));
  return hidden.map(({ from, to }) => `${from} to ${to}`);
}

test('no link passes behind a card that is not one of its ends', () => {
  let mended = 0;
  for (let seed = 0; seed < 40; seed++) {
    const nodes = seed % 2 ? tangle(seed, 5 + seed, seed % 5) : installation(20 + 3 * seed, seed);
    const direct = layOut(pictureOf(byKey(nodes), { unfolded: [ALL] }));
    const layout = withDetours(direct);
    mended += hiddenLinks(direct).length;
    expect(hiddenLinks(layout), `seed ${seed}`).toEqual([]);
    expect(layout.links.filter(({ path }) => /NaN/.test(path))).toEqual([]);
  }
  expect(mended).toBeGreaterThan(50);
});

test('the links of a hub are led around the cards', () => {
  const picture = pictureOf(byKey(microservices()));
  const layout = layOut(picture);
  const links = routeAround(layout, picture.hubLinks);
  expect(links.length).toBeGreaterThan(20);
  expect(hiddenLinks({ ...layout, links })).toEqual([]);
});
