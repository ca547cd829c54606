import type { Page } from '@playwright/test';
import { test as base, expect, expectAccessible } from './fixtures.ts';
import { Host } from './host.ts';
import { applicationOf, box, expectFinalLayout, installWalkthrough } from './picture.ts';

const PREFIX = '/api/proxy/radial';

/** A foreign site with styles of its own. Like Backstage, its proxy accepts only requests with the site's token. */
class Portal {
  application = '';
  down = false;
  proxy!: Host;

  page(origin: string): string {
    return `<!doctype html><html lang="en"><title>Portal</title>
      <style>button, strong { display: none !important }</style>
      <main><h1>Catalog</h1><p class="muted">A paragraph</p><output></output>
      <radial-graph server="${origin}${PREFIX}" application="${this.application}" theme="dark"></radial-graph></main>
      <script>
        const graph = document.querySelector('radial-graph');
        graph.fetch = (url, init) => fetch(url, { ...init, headers: { ...init.headers, Authorization: 'Bearer portal' } });
        graph.addEventListener('select', ({ detail }) => (document.querySelector('output').textContent = detail?.name ?? 'none'));
      </script>
      <script type="module" src="${origin}${PREFIX}/dashboard/radial-graph.js"></script></html>`;
  }

  intercept: Host['intercept'] = (path, request, response) => {
    response.setHeader('Access-Control-Allow-Origin', '*').setHeader('Access-Control-Allow-Headers', 'Authorization');
    if (path.startsWith('/dashboard/')) return false;
    if (path === '/') response.writeHead(200, { 'Content-Type': 'text/html' }).end(this.page(this.proxy.url));
    else if (request.method === 'OPTIONS') response.end();
    else if (this.down) response.writeHead(502).end();
    else if (request.headers.authorization === 'Bearer portal') return false;
    else response.writeHead(401).end(JSON.stringify({ error: { message: 'Sign in to the portal.' } }));
    return true;
  };
}

const namespace = `element-${Date.now().toString(36)}`;
const workload = (page: Page) => box(page, 'demo, Deployment');

const test = base.extend<{ portal: Portal }>({
  portal: async ({ stack }, use) => {
    const portal = new Portal();
    portal.application = await applicationOf(stack, namespace);
    portal.proxy = await Host.start(stack.url, PREFIX);
    portal.proxy.intercept = portal.intercept;
    await use(portal);
    portal.proxy.stop();
  },
});

test.beforeAll(({ stack }) => installWalkthrough(stack, namespace));
test.afterAll(({ stack }) => stack.helm('uninstall', 'demo', '-n', namespace));

test('the element shows an application in a foreign page, and reports the selection', async ({ page, portal }) => {
  await page.goto(portal.proxy.url);
  await expect(workload(page)).toContainText('Ready');
  await expectFinalLayout(page);
  await expect(page.locator('[data-layer=workload]')).toHaveCount(1);
  await expect(workload(page)).toHaveCSS('color-scheme', 'dark');
  await expect(page.getByText('A paragraph')).toHaveCSS('color', 'rgb(0, 0, 0)');
  await expectAccessible(page);

  await workload(page).click();
  await expect(page.locator('output')).toHaveText('demo');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Enter');
  await expect(page.locator('output')).toHaveText('db');
  await page.keyboard.press('Escape');
  await expect(page.locator('output')).toHaveText('none');

  await page
    .locator('radial-graph')
    .evaluate((graph, id) => graph.setAttribute('application', id), `${portal.application}-x`);
  await expect(page.getByText('There are no resources here')).toBeVisible();
});

test('the element and its layout engine load from another origin', async ({ page, portal, stack }) => {
  const site = await Host.start(stack.url, '/unused');
  site.intercept = portal.intercept;
  try {
    await page.goto(site.url);
    await expect(workload(page)).toContainText('Ready');
    // Two cards need no engine.
    await page.getByRole('button', { name: 'Show the objects of db' }).click();
    await expect(page.locator('[data-layer=object]').first()).toBeAttached();
    await expectFinalLayout(page);
  } finally {
    site.stop();
  }
});

test('the element says when its connection is lost or refused, and recovers', async ({ page, portal }) => {
  await page.goto(portal.proxy.url);
  await expect(workload(page)).toBeVisible();
  const lost = page.getByText('The connection to the Radial server is lost.');
  portal.down = true;
  portal.proxy.disconnect();
  await expect(lost).toBeVisible();
  await expect(workload(page)).toBeVisible();
  portal.down = false;
  await expect(lost).toBeHidden();

  await page.locator('radial-graph').evaluate((graph) => Object.assign(graph, { fetch: undefined }) && undefined);
  await expect(page.getByText('Sign in to the portal.')).toBeVisible();
  await expect(workload(page)).toBeHidden();
});
