import type { Page } from '@playwright/test';
import { installation, sample } from '../src/graph/samples.ts';
import { CARD } from '../src/graph/size.ts';
import { expect, expectAccessible } from './fixtures.ts';
import { applicationOf, box, expectFinalLayout, installWalkthrough, setFate, test } from './picture.ts';

const unique = (prefix: string) => `${prefix}-${Date.now().toString(36)}`;

/** Returns the transformations of the viewport and of every box. */
function positions(page: Page) {
  return page
    .locator('.svelte-flow__viewport, .svelte-flow__node')
    .evaluateAll((elements) => elements.map((element) => element.style.transform));
}

test('the walkthrough runs from left to right, and follows health without moving @gate', async ({ page, stack }) => {
  const namespace = unique('picture');
  await installWalkthrough(stack, namespace);
  await page.goto(`?application=${await applicationOf(stack, namespace)}`);
  const [workload, resource] = [box(page, 'demo, Deployment'), box(page, 'db, Redis')];
  const [recipe, object] = ['recipe', 'object'].map((layer) => page.locator(`[data-layer=${layer}] button`).first());
  await expect(workload).toContainText('Ready');
  await expect(resource).toContainText('Ready');
  await expect(page.locator('.graph-label')).toHaveText('redis');
  await expect(page.locator('.graph-card')).toHaveCount(2);
  await page.getByRole('button', { name: 'Show the objects of db' }).click();
  await expect(object!).toBeVisible();
  await expectFinalLayout(page);
  const lefts = await Promise.all([workload, resource, recipe!, object!].map(async (b) => (await b.boundingBox())!.x));
  expect(lefts).toEqual([...new Set(lefts)].sort((a, b) => a - b));
  await expectAccessible(page);

  await page.getByRole('button', { name: 'Zoom out' }).click();
  const before = await positions(page);
  await setFate(stack, namespace, 'crash');
  await expect(workload).toContainText('Failed');
  await expect(page.locator('.graph-frame[data-layer=application]')).toContainText('Failed');
  expect(await positions(page)).toEqual(before);

  await page.getByRole('button', { name: 'List', exact: true }).focus();
  await page.keyboard.press('Tab');
  await expect(page.locator('[data-box]:focus')).toHaveCount(1);
  await workload.focus();
  await page.keyboard.press('ArrowRight');
  await expect(resource).toBeFocused();
  await page.keyboard.press('Enter');
  await expect(resource).toHaveAttribute('aria-pressed', 'true');
  await expect(page.locator('.graph-label.affected')).toHaveText('redis');
  await expect(resource).toBeInViewport({ ratio: 0.99 });
  await stack.helm('uninstall', 'demo', '-n', namespace);
});

test('a cycle is drawn, and markup in names stays text', async ({ page, stack }) => {
  const name = unique('cycle');
  const markup = '<img src=x onerror=alert(1)>';
  const group = `/planes/radius/local/resourceGroups/${name}`;
  const id = (type: string, name: string) => `${group}/providers/Applications.Core/${type}/${name}`;
  const put = (path: string, properties?: object) => stack.request('PUT', path, { location: 'global', properties });
  const [environment, application] = [id('environments', name), id('applications', name)];
  await put(group);
  await put(environment, { compute: { kind: 'kubernetes', namespace: name } });
  await put(application, { environment });
  const container = (own: string, connections: object) =>
    put(id('containers', own), { application, resourceProvisioning: 'manual', container: { image: 'a' }, connections });
  await container('ping', {});
  await container('pong', { [markup]: { source: id('containers', 'ping') } });
  await container('ping', { next: { source: id('containers', 'pong') } });

  await page.goto(`?application=${application}`);
  await expect(page.locator('.graph-label')).toHaveText(['next', markup]);
  await expectFinalLayout(page);
  await expect(page.locator('.graph-links > path')).toHaveCount(2);
  await expect(page.locator('.graph-view img')).toHaveCount(0);
  await box(page, 'ping').click();
  await expect(page.locator('.graph-card.needed')).toContainText('pong');
});

test('long names, markup, loops and absent targets leave the boxes intact', async ({ page, host }) => {
  host.serveTopology([
    sample('"><b>bold</b>', ['long', 'absent'], { cluster: 'east' }),
    sample('long', ['long', 'last'], { name: 'x'.repeat(1 << 20), cluster: 'west' }),
    sample('last', [], { layer: 'newer', health: 'Odd' }),
  ]);
  await page.goto(`${host.url}/dashboard/?page=graph`);
  await expectFinalLayout(page);
  await expect(box(page, '"><b>bold</b>')).toContainText('east');
  await expect(page.locator('.graph-view b')).toHaveCount(0);
  expect((await box(page, 'xxx').boundingBox())!.width).toBeLessThan(2 * CARD.width);
  await box(page, 'xxx').focus();
  await page.keyboard.press('ArrowLeft');
  await expect(box(page, '"><b>bold</b>')).toBeFocused();
});

test('the picture is drawn even if the layout engine cannot be loaded', async ({ page, host }) => {
  host.serveTopology(installation(20));
  const topology = host.intercept!;
  host.intercept = (path, request, response) =>
    path.includes('elk-worker') ? Boolean(response.writeHead(404).end()) : topology(path, request, response);
  await page.goto(`${host.url}/dashboard/?page=graph`);
  await expect(page.locator('[data-layout]')).toHaveAttribute('data-layout', 'fallback');
  await expect(page.locator('[data-node-id]')).toHaveCount(20);
});

test('a picture that does not fit opens at a readable size on its failure', async ({ page, host }) => {
  const name = 'payments-reconciliation-europe-settlement-worker';
  const chain = Array.from({ length: 15 }, (_, i) => sample(`n${i}`, [`n${i + 1}`]));
  host.serveTopology([...chain, sample('n15', [], { name, health: 'Failed' })]);
  for (const width of [1400, 390]) {
    await page.setViewportSize({ width, height: 800 });
    await page.goto(`${host.url}/dashboard/?page=graph`);
    await expectFinalLayout(page);
    await expect(box(page, name)).toBeInViewport({ ratio: 0.99 });
    expect((await box(page, name).boundingBox())!.width).toBeGreaterThan(0.69 * CARD.width);
    await expect(page.getByText('Drag to see more')).toBeVisible();
  }
  await expect(box(page, name)).toHaveAccessibleName(new RegExp(`^${name}`));
});

test('ten thousand nodes are folded by layer, and unfold step by step', async ({ page, host }) => {
  const nodes = installation(10_000).map((node) => ({ ...node, health: 'Ready' }));
  const workloads = nodes.filter(({ layer }) => layer === 'workload');
  host.serveTopology(nodes);
  await page.goto(`${host.url}/dashboard/?page=graph`);
  const count = workloads.length.toLocaleString('en');
  await expect(box(page, 'Workloads')).toHaveAccessibleName(new RegExp(`Workloads Ready ${count} workloads$`));
  host.send({ nodes: [{ ...workloads[0]!, health: 'Failed' }] });
  await expect(box(page, 'Workloads')).toContainText(`Failed 1 of ${count}`);
  await expectAccessible(page);

  await box(page, 'Workloads').click();
  await page.locator('[data-fold="workload.0"]').press('Enter');
  await expect(page.locator('[data-fold="workload.0.0"]')).toBeFocused();
  await page.keyboard.press('Enter');
  const failed = page.locator(`[data-node-id="${workloads[0]!.id}"]`);
  await expect(failed).toContainText('Failed');
  await page.reload();
  await expect(failed).toBeAttached();
  await page.getByRole('button', { name: 'Fold all', exact: true }).click();
  await expect(box(page, 'Workloads')).toBeVisible();

  await page.goto(`${host.url}/dashboard/?node=/app-0400/cache`);
  await expect(page.locator('[data-node-id="/app-0400/cache"]')).toBeInViewport({ ratio: 0.99 });
  await expect(page.locator('[data-node-id="/app-0400/cache-recipe"]')).toBeAttached();
});

test('five thousand unfolded nodes are one canvas from afar, and elements from near', async ({ page, host }) => {
  host.serveTopology(installation(5000));
  await page.goto(`${host.url}/dashboard/?page=graph`);
  await page.getByRole('button', { name: 'Unfold all' }).click();
  await expect(page.locator('[data-boxes="5000"][data-layout=final]')).toBeVisible();
  await page.getByRole('button', { name: 'Fit', exact: true }).click();
  const picture = () => page.locator('canvas').evaluate((canvas: HTMLCanvasElement) => canvas.toDataURL());
  const light = await picture();
  await page.emulateMedia({ colorScheme: 'dark' });
  await expect.poll(async () => (await picture()) === light).toBe(false);

  while (await page.locator('canvas').count()) await page.getByRole('button', { name: 'Zoom in' }).click();
  const rendered = await page.locator('[data-node-id]').count();
  expect(rendered).toBeGreaterThan(10);
  expect(rendered).toBeLessThan(250);
});
