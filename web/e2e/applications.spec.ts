import type { Page } from '@playwright/test';
import type { ServerResponse } from 'node:http';
import type { TopologyNode } from '../src/api/types.gen.ts';
import { sample } from '../src/graph/samples.ts';
import { expect, expectAccessible } from './fixtures.ts';
import { applicationOf, box, expectFinalLayout, installWalkthrough, setFate, test } from './picture.ts';
import { partsOf } from './views.ts';

const unique = (prefix: string) => `${prefix}-${Date.now().toString(36)}`;
const rowsOf = (page: Page) => page.getByRole('rowheader');

/** Returns 100 applications in each of three environments. One in staging has failed, and one in test is progressing. */
function fleet(): TopologyNode[] {
  return ['production', 'staging', 'test'].flatMap((name) => {
    const environment = `/${name}`;
    const applications = Array.from({ length: 100 }, (_, i) => {
      const [own, health] = [`app-${100 + i}`, { staging77: 'Failed', test50: 'Progressing' }[name + i] ?? 'Ready'];
      const state = {
        environment,
        health,
        reason: health === 'Ready' ? undefined : 'It says <b>much</b>. '.repeat(50),
      };
      return [
        sample(`${name}/${own}`, [], { name: own, layer: 'application', ...state }),
        sample(`${name}/${own}/web`, [], { name: 'web', layer: 'workload', application: `/${name}/${own}`, ...state }),
      ];
    });
    return [sample(name, [], { layer: 'environment' }), ...applications.flat()];
  });
}

test('the first page counts, filters and sorts 300 applications, and loads no more than it shows', async ({
  page,
  host,
}) => {
  host.serveTopology(fleet());
  const requests: string[] = [];
  page.on('request', (request) => requests.push(request.url()));
  await page.goto(`${host.url}/dashboard/`);
  const tiles = page.getByRole('group', { name: 'Filter by health' }).getByRole('button');
  await expect(tiles).toHaveText([
    'All 300',
    'Failed 1',
    'Degraded 0',
    'Progressing 1',
    'Unknown 0',
    'Drifted 0',
    'Ready 298',
  ]);
  await expect(page.getByRole('heading', { level: 2 })).toHaveText(['staging', 'test', 'production']);
  await expect(rowsOf(page).first()).toHaveText('app-177');
  const problem = page.getByRole('list', { name: 'Problems' }).first();
  await expect(problem).toContainText('<b>much</b>');
  expect((await problem.boundingBox())!.height).toBeLessThan(30);
  expect(requests.filter((url) => /Graph|elk|topology(?!\?summary=true)/.test(url))).toEqual([]);
  const forMarks = /\/(permissions|drift|plans|findings)\?/;
  const forTabs = /\/(teams|deploymentStacks|deletedResources|effectiveRecipes|recipePacks)\?/;
  expect(requests.filter((url) => url.includes('/planes/') && !forMarks.test(url) && !forTabs.test(url))).toEqual([]);
  await expectAccessible(page);

  await tiles.filter({ hasText: 'Progressing' }).click();
  await expect(rowsOf(page)).toHaveText(['app-150']);
  await page.goBack();
  await page.getByRole('link', { name: 'Show all 100 in staging' }).click();
  await page.getByLabel('Filter applications').fill('app-17');
  await page.getByLabel('Sort').selectOption('By name');
  await page.reload();
  await expect(rowsOf(page)).toHaveCount(10);
  await expect(rowsOf(page).first()).toHaveText('app-170');
  await expect(page.getByLabel('Filter by environment')).toHaveValue('/staging');
});

test('an application is shown with only its own code and nodes, and stays where it is when the rest arrives', async ({
  page,
  host,
}) => {
  const own = fleet().filter(({ id }) => id.startsWith('/staging/app-177'));
  const [requests, streams]: [string[], ServerResponse[]] = [[], []];
  host.intercept = (path, _, response) => {
    requests.push(path);
    if (!path.startsWith('/watch/topology')) return false;
    streams.push(response);
    response.write(JSON.stringify({ reset: true, nodes: own, synced: true, partial: true }) + '\n');
    return true;
  };
  await page.goto(`${host.url}/dashboard/?page=applications&id=/staging/app-177`);
  const workload = box(page, 'web, ');
  await expect(workload).toContainText('Failed');
  await expectFinalLayout(page);
  const before = await workload.boundingBox();
  expect(requests.filter((path) => /\/(?!ApplicationPage)(\w+Page|Panel|Tab)-|\/objects\?/.test(path))).toEqual([]);

  streams[0]!.write(JSON.stringify({ reset: true, nodes: fleet(), synced: true }) + '\n');
  await expect(page.getByText('Also in')).toBeVisible();
  expect(await workload.boundingBox()).toEqual(before);
  await page.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link', { name: 'Applications' }).click();
  await expect(page.getByRole('button', { name: 'All 300' })).toBeVisible();
  const asked = requests.filter((path) => path.startsWith('/watch/topology'));
  expect(asked.map((path) => new URL(path, host.url).searchParams.get('first'))).toEqual(['/staging/app-177']);
});

test('a page whose code is gone says so, and offers to load it again', async ({ page, host }) => {
  host.intercept = (path, _, response) => path.includes('/TypesPage-') && Boolean(response.writeHead(404).end());
  await page.goto(`${host.url}/dashboard/?page=types`);
  await expect(page.getByRole('alert')).toContainText('The server may have been upgraded');
  host.intercept = undefined;
  await page.getByRole('button', { name: 'Reload the page' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Catalog');
});

test('one click leads from the first page to the cause and the log of a failure @gate', async ({ page, stack }) => {
  const namespace = unique('crash');
  const { panel } = partsOf(page);
  await installWalkthrough(stack, namespace);
  await stack.kubectl('-n', namespace, 'rollout', 'status', 'deployment/demo');
  await setFate(stack, namespace, 'crash');
  await page.addInitScript(() => {
    addEventListener(
      'click',
      () => (document.documentElement.dataset.clicks = (document.documentElement.dataset.clicks ?? '') + 'x'),
    );
    // A page on plain HTTP has no clipboard API.
    Object.defineProperty(navigator, 'clipboard', { value: undefined });
  });

  await page.goto('');
  await page.getByRole('row', { name: namespace }).getByRole('link', { name: 'CrashLoopBackOff' }).click();
  await expect(panel.getByRole('list', { name: 'Chain of causes' })).toContainText('keeps crashing');
  await expect(panel.getByRole('log', { name: 'Pod log' })).toContainText('FATAL exiting');
  await expect(page.locator('html')).toHaveAttribute('data-clicks', 'x');
  await expectAccessible(page);

  const step = panel.getByRole('note', { name: 'Next step' });
  await step.getByRole('button', { name: 'Copy' }).first().click();
  await expect(step.getByRole('button', { name: 'Copied' })).toBeFocused();
  await panel.getByLabel('Filter the log').press('Control+v');
  await expect(panel.getByLabel('Filter the log')).toHaveValue(await step.locator('code').first().innerText());
  await stack.helm('uninstall', 'demo', '-n', namespace);
});

test('a log stays text, and goes on with the next pod when its pod is deleted', async ({ page, stack }) => {
  const namespace = unique('log');
  const kubectl = (...args: string[]) => stack.kubectl('-n', namespace, ...args);
  const markup = '<img src=x onerror=alert(1)><b>bold</b>';
  await installWalkthrough(stack, namespace);
  await kubectl('rollout', 'status', 'deployment/demo');
  await page.goto(`?page=applications&id=${await applicationOf(stack, namespace)}&tab=logs`);
  const pods = page.getByLabel('Pod', { exact: true });
  await expect(pods).toContainText('demo-');
  await pods.selectOption({ label: (await pods.getByRole('option', { name: 'demo-' }).innerText()).trim() });
  await kubectl('annotate', 'pods', '-l', 'app=demo', `fakenode/log=\u001b[31m${markup}\u001b]0;title\u0007`);
  const log = page.getByRole('log', { name: 'Pod log' });
  await expect(log).toContainText(markup);
  await expect(log.locator('img, b')).toHaveCount(0);
  expect(await log.textContent()).not.toContain('\u001b');
  await expectAccessible(page);

  await kubectl('delete', 'pods', '-l', 'app=demo');
  await expect(page.getByText(/The pod demo-\S+ is gone\. This is the log of demo-/)).toBeVisible();
  await expect(page.getByText(markup)).toBeHidden();
  await stack.helm('uninstall', 'demo', '-n', namespace);
});
