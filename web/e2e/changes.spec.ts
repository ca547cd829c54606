import type { Page } from '@playwright/test';
import { expect, expectAccessible } from './fixtures.ts';
import { applicationOf, box, test } from './picture.ts';
import { partsOf } from './views.ts';

const unique = (prefix: string) => `${prefix}-${Date.now().toString(36)}`;
const openTab = (page: Page, title: string) => partsOf(page).open(title, 'Views of the application');
const entry = (page: Page, text: string) =>
  page.getByRole('region', { name: 'History' }).getByRole('listitem').filter({ hasText: text });

test('a stack shows its versions, its history, its drift and its waiting plan', async ({ page, stack }) => {
  test.slow();
  const environment = unique('stage');
  const file = 'examples/staging-and-production/shop.bicep';
  const apply = (tag: string) => stack.radial('stack', 'apply', 'shop', '-f', file, '-e', environment, `-p=tag=${tag}`);
  const approve = page.getByRole('button', { name: 'Approve' });
  const approveUntil = async (command: Promise<string>) => {
    await approve.click();
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await command;
  };
  await stack.radial('env', 'create', environment, '--from', 'default');
  await apply('1.4');
  await page.goto(`?page=applications&text=${environment}`);
  const row = page.getByRole('row', { name: 'shop' });
  const versions = page.getByRole('list', { name: 'Versions' }).getByRole('listitem');
  await expect(versions).toHaveText(['api 1.4', 'web 1.4', 'worker 1.4']);
  await apply('1.5');
  await expect(versions).toHaveText(['api 1.5', 'web 1.5', 'worker 1.5']);

  await test.step('the history has the changes, and the other writes on request', async () => {
    await row.getByRole('link', { name: 'shop', exact: true }).click();
    await expect(box(page, 'api, Container')).toContainText('1.5');
    await expect(page.getByRole('button', { name: 'Show the objects of db' })).toBeVisible();
    await openTab(page, 'History');
    await expect(entry(page, 'Update web')).toContainText(/through stack shop.*image web:1.4 → web:1.5/s);
    await expect(entry(page, 'no change')).toHaveCount(0);
    await page.getByLabel('Also show what changed nothing').check();
    await expect(entry(page, 'no change')).toHaveCount(2);
    await expectAccessible(page);
  });

  await test.step('drift is green nowhere', async () => {
    await stack.kubectl('-n', environment, 'set', 'image', 'deployment', '-l', 'radapp.io/resource=api', '*=debug:1');
    await expect(page.locator('header .pill').first()).toHaveText('Drifted');
    await expect(versions.first()).toHaveText('api debug:1');
    await openTab(page, 'Picture');
    await expect(box(page, 'api, Container')).toContainText('Drifted');
    await expectAccessible(page);
    await page.goto(`?page=stacks&text=${environment}`);
    await expect(row).toContainText('1 drifted');
    await expect(row.locator('.good')).toHaveCount(0);
    await page.goto(`?page=applications&text=${environment}`);
    await row.getByRole('link', { name: 'kubectl-set' }).click();
    await page.getByRole('button', { name: 'Repair', exact: true }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Repair' }).click();
    await expect(page.locator('header .pill').first()).toHaveText('Ready');
  });

  await test.step('a waiting plan marks the application, and is approved above its changes', async () => {
    await stack.radial('env', 'update', environment, '--approval', 'All');
    const applied = apply('1.6');
    await page.goto(`?page=environments&text=${environment}`);
    await page.getByRole('link', { name: environment }).click();
    await expect(page.locator('dt:text-is("Approval") + dd')).toContainText('All');
    await page.goto(`?page=applications&text=${environment}&view=compare`);
    await expect(row.getByRole('link', { name: 'Plan waits' })).toBeVisible();
    await expectAccessible(page);
    await row.getByRole('link', { name: 'Plan waits' }).click();
    const changes = page.getByRole('heading', { name: 'Changes' });
    expect((await approve.boundingBox())!.y).toBeLessThan((await changes.boundingBox())!.y);
    await approveUntil(applied);
  });

  await test.step('a waiting plan marks its environment', async () => {
    const relaxed = stack.radial('env', 'update', environment, '--approval', 'None');
    await page.goto(`?page=environments&text=${environment}`);
    await page.getByRole('link', { name: 'Plan waits' }).click();
    await approveUntil(relaxed);
  });
  await stack.radial('stack', 'delete', 'shop', '-e', environment, '--yes');
  await stack.radial('env', 'delete', environment, '--yes');
});

test('adopted workloads show a rollout under way, who started it, and their logs in one', async ({ page, stack }) => {
  const namespace = unique('roll');
  const kubectl = (...args: string[]) => stack.kubectl('-n', namespace, ...args);
  await stack.kubectl('create', 'namespace', namespace);
  for (const name of ['api', 'web']) {
    await kubectl('create', 'deployment', name, `--image=example.com/${name}:1`);
    await kubectl('annotate', 'deployment', name, 'radapp.io/enabled=true');
    await stack.radial('wait', `deployment/${name}`, '-n', namespace);
  }
  await page.goto(`?page=applications&id=${await applicationOf(stack, namespace)}&tab=logs`);
  const log = page.getByRole('log', { name: 'Pod log' });
  for (const [name, text] of [
    ['web', 'first'],
    ['api', 'second'],
    ['web', '<b>third</b>'],
  ] as const) {
    await kubectl('annotate', '--overwrite', 'pods', '-l', `app=${name}`, `fakenode/log=${text}`);
    await expect(log).toContainText(text);
  }
  await page.reload();
  await expect(log).toContainText(/\[web-\S+\] first.*\[api-\S+\] second.*\[web-\S+\] <b>third<\/b>/s);
  await expectAccessible(page);

  // The new pod never starts, so the old one goes on running.
  const image = `example.com/web@sha256:${'ab'.repeat(32)}`;
  const template = {
    metadata: { annotations: { 'fakenode/fate': 'never' } },
    spec: { containers: [{ name: 'web', image }] },
  };
  await kubectl(
    'patch',
    'deployment',
    'web',
    '--field-manager=release-bot',
    '-p',
    JSON.stringify({ spec: { template } }),
  );
  const versions = page.getByRole('list', { name: 'Versions' }).getByRole('listitem');
  await expect(versions).toHaveText(['api 1', 'web 1 → @abababa']);
  await openTab(page, 'History');
  await expect(entry(page, 'Update web')).toContainText(`release-bot, through Deployment ${namespace}/web`);
  await expect(entry(page, 'Update web')).toContainText('web:1 → web@sha256:abab');
  await expect(entry(page, 'Update web')).toContainText('revision 2');
  await expect(entry(page, 'Succeeded')).toHaveCount(0);

  await kubectl('set', 'env', 'deployment/api', 'TOKEN=hunter2');
  await expect(entry(page, 'Update api')).toContainText('Variables added: TOKEN');
  await expect(entry(page, 'hunter2')).toHaveCount(0);
  await expectAccessible(page);

  // An explanation looks at more than health does, so it may find a fault in something that is ready.
  const chain = [{ kind: 'Deployment', name: 'api', reason: 'AnnotationIgnored', message: 'a label has no effect' }];
  await page.route(/explanation/, (route) => route.fulfill({ json: { ready: false, chain } }));
  await openTab(page, 'Picture');
  await box(page, 'api, Deployment').click();
  await expect(partsOf(page).state).toContainText('Ready, with a warning');
  await expect(partsOf(page).section('Cause').getByRole('heading')).toHaveText('Warning');
  await openTab(page, 'History');

  await kubectl('delete', 'deployment', 'web');
  await expect(entry(page, 'Delete web')).toBeVisible();
  await kubectl('delete', 'deployment', 'api');
});
