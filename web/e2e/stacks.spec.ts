import type { Page } from '@playwright/test';
import { expect, expectAccessible, test } from './fixtures.ts';
import type { Stack } from './stack.ts';

const STACKS = '/planes/radius/local/resourceGroups/default/providers/Microsoft.Resources/deploymentStacks';
const VERSION = '2025-07-01';
const LARGE = '9007199254740993';

/** Returns a template with a Secret, a ConfigMap that holds a parameter, and constant ConfigMaps. */
function templateOf(prefix: string, ...constants: string[]) {
  const object = (kind: string, name: string, content: object) => ({
    import: 'k8s',
    type: `core/${kind}@v1`,
    properties: { metadata: { name: `${prefix}-${name}` }, ...content },
  });
  return {
    $schema: 'https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#',
    contentVersion: '1.0.0.0',
    languageVersion: '2.0',
    parameters: { offset: { type: 'int' }, password: { type: 'securestring', defaultValue: 'default-password' } },
    imports: { k8s: { provider: 'Kubernetes', version: '1.0.0', config: { namespace: 'default' } } },
    resources: {
      settings: object('ConfigMap', 'settings', { data: { offset: "[string(parameters('offset'))]" } }),
      login: object('Secret', 'login', { stringData: { password: "[parameters('password')]" } }),
      ...Object.fromEntries(constants.map((name) => [name, object('ConfigMap', name, { data: { text: '<b>x</b>' } })])),
    },
    outputs: {
      offset: { type: 'int', value: "[parameters('offset')]" },
      password: { type: 'securestring', value: "[parameters('password')]" },
    },
  };
}

function putStack(stack: Stack, name: string, settings: object = {}, offset = 1) {
  const parameters = { offset: { value: offset }, password: { value: 'first-password' } };
  const properties = { template: templateOf(name, 'same', 'old'), parameters, ...settings };
  return stack.request('PUT', `${STACKS}/${name}`, { tags: { team: 'shop' }, properties }, VERSION);
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

async function confirm(page: Page, name: string) {
  await button(page, name).click();
  await page.getByRole('dialog').getByRole('button', { name }).click();
}

test('a file is previewed and applied with the settings of the stack', async ({ page, stack }) => {
  await page.goto('?page=stacks');
  const settings = {
    description: '<i>The shop</i>',
    denySettings: { mode: 'denyDelete', excludedPrincipals: ['ann'] },
  };
  await putStack(stack, 'web', settings);
  await expect(page.getByRole('row', { name: 'web <i>The shop</i>' })).toContainText('Succeeded');
  await expectAccessible(page);
  await page.getByRole('link', { name: 'web', exact: true }).click();
  await expect(page.getByText('denyDelete, except for ann')).toBeVisible();
  await expect(page.getByRole('log')).toContainText('settings');

  const text = '\ufeff// A comment.\n' + JSON.stringify(templateOf('web', 'same', 'new'), null, 2);
  const chooser = page.waitForEvent('filechooser');
  await button(page, 'Choose a file').click();
  await (
    await chooser
  ).setFiles({ name: 'web.json', mimeType: 'application/json', buffer: Buffer.from(text.replaceAll('\n', '\r\n')) });
  await expect(page.getByLabel('offset')).toHaveValue('1');
  await page.getByLabel('offset').fill(LARGE);
  await button(page, 'Preview changes').click();
  await expect(page.getByLabel('password')).toHaveAccessibleDescription(/Enter a value/);
  await page.getByLabel('password').fill('second-password');
  await button(page, 'Preview changes').click();

  await expect(page.getByRole('heading', { name: '1 to delete, 2 to modify, 1 to create, 1 unchanged' })).toBeVisible();
  const change = (name: string) => page.getByRole('article', { name });
  await expect(change('Modify default/web-settings')).toContainText(
    new RegExp(`data.offset.*before\\s+"1".*after\\s+"${LARGE}"`, 's'),
  );
  await expect(change('Create default/web-new')).toContainText('<b>x</b>');
  await expect(change('Delete default/web-old')).toBeVisible();
  await expect(page.getByRole('table', { name: 'Unchanged resources' })).toBeHidden();
  expect(await page.content()).not.toMatch(/(default|first|second)-password/);
  await expectAccessible(page);

  await confirm(page, 'Apply');
  await expect(page.getByRole('table', { name: 'Outputs' })).toContainText(LARGE);
  await expect(page.getByRole('table', { name: 'Resources' })).not.toContainText('web-old');
  await expect(page.getByLabel('password')).toHaveCount(0);
  expect(await stack.kubectl('get', 'secret', 'web-login', '-o', 'json')).toContain(btoa('second-password'));
  expect(await stack.request('GET', `${STACKS}/web`, undefined, VERSION)).toMatchObject({
    tags: { team: 'shop' },
    properties: settings,
  });

  await button(page, 'Use the stored template').click();
  await page.getByLabel('password').fill('second-password');
  await button(page, 'Preview changes').click();
  await expect(page.getByRole('heading', { name: '4 unchanged' })).toBeVisible();

  await confirm(page, 'Delete');
  await expect(page.getByText('This stack does not exist, or has been deleted.')).toBeVisible();
  expect(await stack.kubectl('get', 'configmaps')).not.toContain('web-settings');
});

test('a preview cannot be applied after its input or its stack has changed', async ({ page, stack }) => {
  const settings = { actionOnUnmanage: { resources: 'detach' } };
  const name = `stale${Date.now()}`;
  await putStack(stack, name, settings);
  await page.goto(`?page=stacks&id=${STACKS}/${name}`);
  await button(page, 'Paste a template').click();
  for (const [text, message] of [
    ["param name string\nresource a 'x' = {}", 'radial bicep build'],
    ['{\n  "resources": [],\n}', 'line 3, column 1'],
  ] as const) {
    await page.getByLabel('Template').fill(text);
    await button(page, 'Use this template').click();
    await expect(page.getByRole('alert')).toContainText(message);
  }
  await page.getByLabel('Template').fill(JSON.stringify(templateOf(name, 'same')));
  await button(page, 'Use this template').click();
  await page.getByLabel('password').fill('first-password');
  await button(page, 'Preview changes').click();
  await expect(page.getByRole('article', { name: `Detach default/${name}-old` })).toBeVisible();

  await page.getByLabel('offset').fill('2');
  await expect(button(page, 'Apply')).toBeHidden();
  await button(page, 'Preview changes').click();
  await expect(button(page, 'Apply')).toBeEnabled();
  await putStack(stack, name, settings, 3);
  await expect(button(page, 'Apply')).toHaveAccessibleDescription(/has changed since this preview/);
  await expect(button(page, 'Apply')).toBeDisabled();
});

test('a failed update shows its error', async ({ page, stack }) => {
  const template = templateOf('broken');
  template.imports.k8s.config.namespace = 'no-such-namespace';
  await stack.request(
    'PUT',
    `${STACKS}/broken`,
    { properties: { template, parameters: { offset: { value: 1 } } } },
    VERSION,
  );
  await page.goto(`?page=stacks&id=${STACKS}/broken`);
  await expect(page.getByRole('alert')).toContainText('no-such-namespace');
});
