import type { Finding } from '../src/api/types.gen.ts';
import { expect, expectAccessible, test } from './fixtures.ts';

const SYSTEM = '/planes/radius/local/providers/System.Resources';

test('a deleted database appears by itself, comes back with its volume, and can be purged', async ({ page, stack }) => {
  const cache = ['Radius.Data/redisCaches', 'precious'];
  const volumes = () => stack.kubectl('get', 'pvc', '-A', '-o=jsonpath={..volumeName}');
  await stack.radial('resource', 'create', ...cache, '-e', 'default');
  const before = await volumes();
  await page.goto('?page=recovery');
  await stack.radial('resource', 'delete', ...cache, '--yes');

  const row = page.getByRole('row', { name: /precious/ });
  await expect(row).toContainText('Gi');
  await expectAccessible(page);
  await row.getByRole('button', { name: 'Bring back' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Bring back' }).click();
  await expect(page.getByText(/has volume .* again/)).toBeVisible();
  await expect(page.getByText('The operation has succeeded.')).toBeVisible();
  await expect(row).toHaveCount(0);
  expect(await volumes()).toBe(before);

  await stack.radial('resource', 'delete', ...cache, '--yes');
  await row.getByRole('button', { name: 'Purge' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Purge' }).click();
  await expect(row).toHaveCount(0);
});

test('an undeletion whose recipe fails says why', async ({ page, stack }) => {
  const cache = ['Radius.Data/redisCaches', 'contested'];
  const host = await stack.radial('resource', 'create', ...cache, '-e', 'default', '-o', 'jsonpath={.properties.host}');
  const [set] = host.split('.');
  // The recipe's next run conflicts with this change of its StatefulSet.
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
  await stack.kubectl('patch', `statefulset/${set}`, '-p', JSON.stringify({ spec }));
  await stack.kubectl('delete', `pvc/data-${set}-0`, '--wait=false');
  await stack.kubectl('delete', `pod/${set}-0`);

  await page.goto('?page=recovery');
  const row = page.getByRole('row', { name: /contested/ });
  await row.getByRole('button', { name: 'Bring back' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Bring back' }).click();
  await expect(page.getByRole('alert')).toContainText(/has not succeeded: .*another client has changed/);
  await stack.radial('resource', 'delete', ...cache, '--yes', '--purge');
});

test('the page and the panel have the findings of the API, with their commands', async ({ page, stack }) => {
  const cache = (name: string) => ['Radius.Data/redisCaches', name];
  const create = async (name: string) => {
    const args = ['-e', 'default', '-o', 'jsonpath={.properties.host}'];
    return (await stack.radial('resource', 'create', ...cache(name), ...args)).split('.')[0];
  };
  const [running, gone, emptied] = [await create('running'), await create('gone'), await create('emptied')];
  await stack.kubectl('delete', `pvc/data-${running}-0`, `pvc/data-${emptied}-0`, '--wait=false');
  await stack.kubectl('delete', `statefulset/${gone}`, `pod/${emptied}-0`);

  const listed = async (): Promise<Finding[]> => (await stack.request('GET', `${SYSTEM}/findings`)).value;
  const reasons = ['PVCTerminating', 'ServerDeleted', 'Drifted', 'DataAbandoned'];
  await expect.poll(async () => (await listed()).map(({ reason }) => reason)).toEqual(expect.arrayContaining(reasons));
  const findings = await listed();

  await page.goto('');
  await page.getByRole('link', { name: /findings need attention/ }).click();
  const items = page.getByRole('list', { name: 'Findings' }).getByRole('listitem');
  for (const { summary, command } of findings) {
    const item = items.filter({ hasText: summary });
    await expect(item).toBeVisible();
    if (command) await expect(item.locator('code')).toHaveText(command);
  }
  await expectAccessible(page);

  await items.getByRole('button', { name: 'Acknowledge' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Acknowledge' }).click();
  await expect(items.filter({ hasText: 'has switched' })).toHaveCount(0);

  const terminating = findings.find(({ reason }) => reason === 'PVCTerminating')!;
  await page.goto(`?node=${terminating.subject.id}`);
  await expect(items.filter({ hasText: terminating.summary })).toBeVisible();

  for (const name of ['running', 'gone', 'emptied']) {
    await stack.radial('resource', 'delete', ...cache(name), '--yes', '--purge');
  }
});

test('a source that does not answer never looks healthy', async ({ page }) => {
  const unanswered = [{ source: 'missingData', cluster: 'east', message: 'cluster east does not answer' }];
  await page.route(/\/findings\?/, (route) => route.fulfill({ json: { value: [], unanswered } }));
  await page.goto('');
  await page.getByRole('link', { name: 'Not everything was checked' }).click();
  await expect(page.getByRole('region', { name: 'Needs attention' })).toContainText('cluster east does not answer');
});
