import type { Page } from '@playwright/test';
import { microservices, sharingServices } from '../src/graph/samples.ts';
import { expect, expectAccessible } from './fixtures.ts';
import { box, expectFinalLayout, test } from './picture.ts';
import { partsOf } from './views.ts';

/** Measures what the browser has drawn: the names that are not whole, and the links that pass behind a card. */
function faultsOf(page: Page) {
  return page.evaluate(() => {
    const cards = [...document.querySelectorAll('.graph-card')].map((card) => {
      const button = card.querySelector('button')!;
      return { name: button.title.split(', ')[0]!, card, button, rect: card.getBoundingClientRect() };
    });

    const cut = cards.filter(({ name, card, button }) => {
      const text = new Range();
      text.selectNodeContents(card.querySelector('strong')!);
      const [inner, outer] = [text.getBoundingClientRect(), button.getBoundingClientRect()];
      const overflows = inner.right > outer.right || inner.top < outer.top || inner.bottom > outer.bottom;
      return overflows || text.toString().replaceAll('\n', '') !== name;
    });

    const links = [...document.querySelectorAll<SVGPathElement>('.graph-links > path')];
    const covered = links.flatMap((link) => {
      const matrix = link.getScreenCTM()!;
      const points = Array.from({ length: link.getTotalLength() / 4 }, (_, i) =>
        DOMPoint.fromPoint(link.getPointAtLength(4 * i)).matrixTransform(matrix),
      );
      // A link begins and ends on the border of a card.
      return cards.filter(({ rect: { left, right, top, bottom } }) =>
        points.some(({ x, y }) => x > left + 1 && x < right - 1 && y > top + 1 && y < bottom - 1),
      );
    });
    return { links: links.length, cut: cut.map(({ name }) => name), covering: covered.map(({ name }) => name) };
  });
}

test('the picture of 25 workloads fits, with whole names and no link behind a card @gate', async ({ page, host }) => {
  host.serveTopology(microservices());
  await page.setViewportSize({ width: 1440, height: 900 });
  for (const query of ['page=graph', 'page=applications&id=/tickets']) {
    await page.goto(`${host.url}/dashboard/?${query}`);
    await expectFinalLayout(page);
    // Each database is one card with its server, and the Ingress is one more.
    await expect(page.locator('.graph-card')).toHaveCount(26);
    for (const card of await page.locator('.graph-card').all()) await expect(card).toBeInViewport({ ratio: 0.99 });
    await expect(page.locator('.graph-label')).toHaveCount(0);
    expect(await faultsOf(page)).toEqual({ links: 30, cut: [], covering: [] });
  }

  await expect(box(page, 'telemetry-collector')).toContainText('used by 18');
  await box(page, 'telemetry-collector').click();
  await expect.poll(() => faultsOf(page)).toEqual({ links: 49, cut: [], covering: [] });
});

test('a dense picture folds its peers to fit, except for one that fails @gate', async ({ page, host }) => {
  const nodes = sharingServices(40, 6);
  host.serveTopology(nodes);
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.goto(`${host.url}/dashboard/?page=applications&id=/social`);
  await expectFinalLayout(page);
  await expect(page.locator('.graph-card')).toHaveCount(11);
  for (const card of await page.locator('.graph-card').all()) await expect(card).toBeInViewport({ ratio: 0.99 });
  expect(await faultsOf(page)).toEqual({ links: 10, cut: [], covering: [] });
  const dashes = await page
    .locator('.graph-links > path')
    .evaluateAll((links) => links.map((link) => getComputedStyle(link).strokeDasharray));
  expect(new Set(dashes).size, 'declared, found and shared links').toBe(3);
  await expectAccessible(page);

  const changed = (name: string, fields: object) => ({ ...nodes.find((node) => node.name === name)!, ...fields });
  const images = [{ container: 'main', image: 'social-network:v4.6.4', earlier: ['social-network:v4.6.3'] }];
  host.send({
    nodes: [
      changed('service-07', { health: 'Failed' }),
      changed('gateway', { health: 'Progressing', held: true, images }),
    ],
  });
  await expect(box(page, 'service-07, Deployment')).toContainText('Failed');
  await expect(box(page, 'gateway').getByText('Held', { exact: true })).toBeInViewport({ ratio: 0.99 });
  await expect(box(page, 'gateway').getByText('v4.6.3 → v4.6.4')).toBeInViewport({ ratio: 0.9 });

  await box(page, 'service-01 and 37 more').click();
  await expect(page.locator('.graph-card')).toHaveCount(49);
  await page.getByRole('button', { name: 'Fold all', exact: true }).click();
  await expect(page.locator('.graph-card')).toHaveCount(12);
});

test('a failure stands out, and a selection shows what a card needs and what it affects', async ({ page, host }) => {
  const healthOf = (id: string) => (id === '/timetable-db' ? 'Failed' : id === '/events' ? 'Ready' : 'Degraded');
  host.serveTopology(microservices().map((node) => ({ ...node, health: healthOf(node.id) })));
  await page.goto(`${host.url}/dashboard/?page=applications&id=/tickets`);
  await expectFinalLayout(page);
  const colorOf = (name: string) =>
    box(page, name).evaluate((button) => getComputedStyle(button.parentElement!).backgroundColor);
  await expect(page.locator('.graph-card[data-health=Failed]')).toContainText('timetable-db');
  expect(await colorOf('storefront')).toBe(await colorOf('events'));
  expect(await colorOf('timetable-db')).not.toBe(await colorOf('events'));
  await expectAccessible(page);

  await box(page, 'ticketing').click();
  const names = (relation: string) => page.locator(`.graph-card.${relation} strong`);
  await expect(names('needed')).toHaveText(['seat-allocation', 'telemetry-collector']);
  await expect(names('affected')).toHaveText([
    'tickets.example.com',
    'edge-gateway',
    'reservations',
    'storefront',
    'traffic-simulator',
  ]);

  await box(page, 'tickets.example.com, Ingress').press('Enter');
  await expect(partsOf(page).panel.getByRole('heading', { level: 2 })).toHaveText('edge-gateway');
});

test('the tabs of the pages appear together', async ({ page }) => {
  await page.addInitScript(() => {
    const counts = new Set<number>();
    new MutationObserver(() => {
      counts.add(document.querySelectorAll('nav[aria-label=Pages] a').length);
      counts.delete(0);
      document.documentElement.dataset.steps = `${counts.size}`;
    }).observe(document, { childList: true, subtree: true });
  });
  // The clock stands still, so that a slow machine does not exceed the patience of the page.
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000);
  await page.goto('');
  await expect(page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Clusters' })).toBeVisible();
  await expect(page.locator('html')).toHaveAttribute('data-steps', '2');
});
