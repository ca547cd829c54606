import { expect, expectAccessible, test } from './fixtures.ts';

const STACK = '/planes/radius/local/resourceGroups/default/providers/Microsoft.Resources/deploymentStacks/drifting';

const object = (kind: string, name: string, content: object) => ({
  import: 'k8s',
  type: `core/${kind}@v1`,
  properties: { metadata: { name }, ...content },
});

const template = {
  $schema: 'https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#',
  contentVersion: '1.0.0.0',
  languageVersion: '2.0',
  imports: { k8s: { provider: 'Kubernetes', version: '1.0.0', config: { namespace: 'default' } } },
  resources: {
    settings: object('ConfigMap', 'drifting-settings', { data: { color: 'blue' } }),
    gone: object('ConfigMap', 'drifting-gone', { data: { size: 'small' } }),
  },
};

test('drift appears by itself, names its field and its writer, and is repaired', async ({ page, stack }) => {
  await stack.request('PUT', STACK, { properties: { template } }, '2025-07-01');
  await page.goto('');
  const patch = JSON.stringify({ data: { color: '<b>red</b>' } });
  await stack.kubectl('patch', 'configmap', 'drifting-settings', '--field-manager=night-shift', '-p', patch);
  await stack.kubectl('delete', 'configmap', 'drifting-gone');

  await page.getByRole('link', { name: /drifted$/ }).click();
  await expect(page.getByRole('row', { name: /drifting/ })).toContainText('report');
  await expectAccessible(page);
  await page.getByRole('link', { name: 'drifting', exact: true }).click();
  const settings = page.getByRole('listitem').filter({ hasText: 'drifting-settings' });
  for (const text of ['/data/color', 'changed by night-shift', 'blue', '<b>red</b>'])
    await expect(settings).toContainText(text);
  await expect(settings.locator('b')).toHaveCount(0);
  await expect(page.getByRole('listitem').filter({ hasText: 'drifting-gone' })).toContainText('was deleted');
  await expectAccessible(page);

  await page.getByRole('button', { name: 'Repair' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Repair' }).click();
  await expect(page.getByText('Radial has found no drift here.')).toBeVisible();
  const data = await stack.kubectl('get', 'configmap', 'drifting-settings', 'drifting-gone', '-o=jsonpath={..data}');
  expect(data).toBe('{"color":"blue"} {"size":"small"}');
  expect(await stack.radial('operation', 'list', '-o', 'json')).toMatch(/"kind": "Repair",\s+"author": "anonymous"/);
  await stack.request('DELETE', `${STACK}?unmanageAction.Resources=delete`, undefined, '2025-07-01');
});
