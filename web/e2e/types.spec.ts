import type { Page } from '@playwright/test';
import { expect, expectAccessible, test } from './fixtures.ts';

const PLANE = '/planes/radius/local';
const TYPE = 'Forms.Test/topics';
const VERSION = '2025-01-01';
const SECRET = 'a-secret-of-21-letters';
const LARGE = '9007199254740993';

const schema = {
  type: 'object',
  required: ['environment', 'owner'],
  $defs: {
    rule: { type: 'object', properties: { match: { type: 'string' }, otherwise: { $ref: '#/$defs/rule' } } },
    small: { type: 'integer', maximum: 90 },
  },
  properties: {
    owner: { type: 'string', pattern: '^[a-z]+$', description: 'The <b>team</b> that owns it.' },
    retention: { allOf: [{ $ref: '#/$defs/small' }, { type: 'integer', minimum: 1 }], default: 7 },
    offset: { type: 'integer', format: 'int64' },
    tier: { type: 'string', enum: ['no', '1.10'] },
    compact: { type: 'boolean' },
    aliases: { type: 'array', items: { type: 'string' } },
    labels: { type: 'object', additionalProperties: { type: 'string' } },
    rule: { $ref: '#/$defs/rule' },
    limit: { oneOf: [{ type: 'string' }, { type: 'integer' }] },
    writerKey: { type: 'string', minLength: 16, 'x-radius-sensitive': true },
    broker: { type: 'string', readOnly: true },
  },
};
const manifestPath = `${PLANE}/providers/System.Resources/resourceProviders/Forms.Test/manifest`;
const topics = { capabilities: ['ManualResourceProvisioning'], apiVersions: { [VERSION]: { schema } } };
const field = (page: Page, name: string) => page.getByRole('form').getByLabel(name, { exact: true });

async function create(page: Page) {
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Create' }).click();
}

test.beforeAll(({ stack }) => stack.request('PUT', manifestPath, { namespace: 'Forms.Test', types: { topics } }));

test('a new type appears, and a recursive schema can be read', async ({ page, stack }) => {
  await page.goto('?page=types&text=Forms.Test');
  await expect(page.getByRole('link', { name: TYPE })).toBeVisible();
  await stack.request('PUT', manifestPath, { namespace: 'Forms.Test', types: { topics, queues: topics } });
  await expect(page.getByRole('link', { name: 'Forms.Test/queues' })).toBeVisible();

  await page.getByRole('link', { name: TYPE }).click();
  const tree = page.getByRole('region', { name: 'Schema' });
  await expect(tree).toContainText('The <b>team</b> that owns it.');
  await expect(tree).toContainText('at least 1 · at most 90 · default 7');
  await tree.getByText('Contents of rule').click();
  await tree.getByText('Contents of otherwise').click();
  await expect(tree.getByText('match', { exact: true })).toHaveCount(2);
  await expectAccessible(page);
});

test('the form creates a resource, and its manifest requests the same one', async ({ page, stack }) => {
  const name = `orders-${Date.now()}`;
  await page.goto(`?page=types&id=${TYPE}&tab=create`);
  await field(page, 'Name').fill(name);
  await expect(field(page, 'broker')).toHaveCount(0);
  const texts = { owner: 'yes', offset: LARGE, limit: '12', writerKey: SECRET };
  for (const [label, text] of Object.entries(texts)) await field(page, label).fill(text);
  await field(page, 'tier').selectOption('1.10');
  await field(page, 'compact').selectOption('false');
  const aliases = ['on', '0o7', 'a: b # c', 'two\nlines', '\u0085\u2028é', ''];
  for (const [i, alias] of aliases.entries()) {
    await page.getByRole('button', { name: 'Add to aliases' }).click();
    await field(page, `aliases ${i + 1}`).fill(alias);
  }
  await page.getByRole('button', { name: 'Add to labels' }).click();
  await field(page, 'Key of labels 1').fill('null');
  await field(page, 'labels 1').fill('~');
  await page.getByRole('button', { name: 'Set rule' }).click();
  await page.getByRole('button', { name: 'Set otherwise' }).click();
  await field(page, 'match').last().fill('*');
  await expect(field(page, 'writerKey')).toHaveAttribute('type', 'password');
  await expectAccessible(page);
  const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, location.href]));
  expect((await page.content()) + stored).not.toContain(SECRET);
  await expect(page.getByRole('region', { name: 'Recipe manifest' })).toContainText('writerKey: writerKey');

  await create(page);
  await expect(page.getByText(`Created ${name}.`)).toBeVisible();
  await expect(field(page, 'writerKey')).toHaveValue('');
  const manifest = await page.getByRole('region', { name: 'Recipe manifest' }).locator('code').textContent();
  await stack.apply(manifest!.replace(`name: ${name}`, `name: ${name}-twin`));
  await page.getByRole('link', { name: /^Resources/ }).click();
  for (const resource of [name, `${name}-twin`]) {
    const link = page.getByRole('link', { name: resource, exact: true });
    const id = new URLSearchParams((await link.getAttribute('href'))!).get('node')!;
    const body = () => fetch(`${stack.url}${id}?api-version=${VERSION}`).then((response) => response.text());
    await expect.poll(body).toContain(`"offset":${LARGE}`);
    expect(JSON.parse(await body()).properties).toMatchObject({
      ...{ owner: 'yes', retention: 7, tier: '1.10', compact: false, limit: 12, aliases },
      ...{ labels: { null: '~' }, rule: { otherwise: { match: '*' } } },
    });
  }
  const id = `${PLANE}/resourceGroups/default/providers/${TYPE}/${name}`;
  expect(await stack.request('POST', `${id}/listSecrets`, {}, VERSION)).toEqual({ writerKey: SECRET });
});

test('errors appear at their fields, and an existing resource is not overwritten', async ({ page, stack }) => {
  const id = `${PLANE}/resourceGroups/default/providers/${TYPE}/taken`;
  const environment = `${PLANE}/resourceGroups/default/providers/Applications.Core/environments/default`;
  await stack.request('PUT', id, { properties: { environment, owner: 'first' } }, VERSION);
  await page.goto(`?page=types&id=${TYPE}&tab=create`);
  await field(page, 'Name').fill('free');
  await field(page, 'retention').fill('91');
  await page.getByRole('button', { name: 'Create' }).click();
  await expect(field(page, 'owner')).toBeFocused();
  await expect(field(page, 'retention')).toHaveAccessibleDescription(/Enter at most 90/);

  await field(page, 'retention').fill('90');
  await field(page, 'owner').fill('UPPER');
  await expect(field(page, 'owner')).toHaveAccessibleDescription(/owner: must match/);
  await page.getByRole('button', { name: 'Create' }).click();
  await expect(field(page, 'owner')).toBeFocused();

  await field(page, 'owner').fill('second');
  await field(page, 'Name').fill('taken');
  await create(page);
  await expect(field(page, 'Name')).toHaveAccessibleDescription(/already has a resource/);
  expect((await stack.request('GET', id, undefined, VERSION)).properties.owner).toBe('first');
});

test('a form keeps its input while the server cannot be reached', async ({ page, stack }) => {
  await page.goto(`?page=types&id=${TYPE}&tab=create`);
  await field(page, 'owner').fill('unsaved');
  await page.route('**/providers?*', (route) => route.abort(), { times: 2 });
  const failure = page.waitForEvent('requestfailed', (request) => request.url().includes('/providers?'));
  const description = `Changed at ${Date.now()}.`;
  await stack.request('PUT', manifestPath, {
    namespace: 'Forms.Test',
    types: { topics: { ...topics, description }, queues: topics },
  });
  await failure;
  await expect(page.getByText(description)).toBeVisible();
  await expect(field(page, 'owner')).toHaveValue('unsaved');
});

test("the form offers the parameters of the environment's recipe", async ({ page }) => {
  await page.goto('?page=types&id=Radius.Data/redisCaches&tab=create');
  await page
    .getByRole('group', { name: 'Parameters of the recipe' })
    .getByLabel('storage', { exact: true })
    .fill('2Gi');
  await expect(page.getByRole('region', { name: 'Recipe manifest' })).toContainText('parameters: storage: "2Gi"');
});

test('the list has what can be requested, and the form selects an environment that offers it', async ({
  page,
  stack,
}) => {
  const kafka = 'Radius.Messaging/kafka';
  const link = (name: string) => page.getByRole('link', { name, exact: true });
  const id = `${PLANE}/resourceGroups/default/providers/Applications.Core/environments/events`;
  await page.goto('?page=types');
  await expect(link('Radius.Data/redisCaches')).toBeVisible();
  await expect(link(kafka)).toBeHidden();
  await expect(link('Radius.Core/environments')).toBeHidden();

  const recipes = { [kafka]: { default: { templateKind: 'template', templatePath: 'builtin:daprcomponent' } } };
  await stack.request('PUT', id, { properties: { compute: { kind: 'kubernetes', namespace: 'events' }, recipes } });
  await expect(page.getByRole('row').filter({ has: link(kafka) })).toContainText('events');
  await page.getByLabel('Offered in').selectOption({ label: 'events' });
  await expect(link('Radius.Data/redisCaches')).toBeHidden();
  await expectAccessible(page);

  await page.goto(`?page=types&id=${kafka}&tab=create`);
  await expect(field(page, 'Environment')).toHaveValue(id);
  await field(page, 'Environment').selectOption({ label: 'default (group default)' });
  await expect(page.getByRole('form')).toContainText(/default has no recipe for this type.*offered in events/s);
  await stack.request('DELETE', id);
  await page.goto('?page=types&in=all&text=kafka');
  await expect(page.getByRole('row').filter({ has: link(kafka) })).toContainText('Not offered');
});

test('a type shows a Recipe, an annotation and the variables', async ({ page }) => {
  await page.goto('?page=types&id=Radius.Data/redisCaches');
  const request = page.getByRole('region', { name: 'Request' });
  await expect(request).toContainText('type: Radius.Data/redisCaches');
  await expect(request).toContainText('radapp.io/connection-redis');
  await expect(request.getByRole('list', { name: 'Variables' })).toContainText('CONNECTION_REDIS_URL');
  await expect(request.getByRole('table', { name: 'Parameters' })).toContainText('backupSchedule');
  await expectAccessible(page);
});
