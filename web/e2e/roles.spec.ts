import type { Page } from '@playwright/test';
import { ControlPlane } from './controlplane.ts';
import { expect, expectAccessible, test } from './fixtures.ts';
import { partsOf, recordResponses } from './views.ts';

// One database goes from the catalog's form through its backup to its deletion, as seen with each role.

const PLANE = '/planes/radius/local';
const TYPE = 'Radius.Data/postgreSqlDatabases';
const CORE_VERSION = '2025-08-01-preview';
// A volume outlives its namespace, so each run on a reused stack has a namespace of its own.
const NAMESPACE = `roles${Date.now().toString(36)}`;
const idOf = (group: string, type: string, name: string) =>
  `${PLANE}/resourceGroups/${group}/providers/${type}/${name}`;
const PRODUCTION = idOf('default', 'Applications.Core/environments', 'production');
const STAGING = idOf('default', 'Radius.Core/environments', 'staging');
const SHOP = idOf('production', 'Applications.Core/applications', 'shop');
const ORDERS = idOf('production', TYPE, 'orders');
const FORM = `?page=types&id=${TYPE}&tab=create&in=${PRODUCTION}`;

const field = (page: Page, name: string) => page.getByRole('form').getByLabel(name, { exact: true });
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const manifest = (page: Page) => page.getByRole('region', { name: 'Recipe manifest' });
const copy = (page: Page) => manifest(page).getByRole('button', { name: 'Copy' });

async function confirm(page: Page, label: string) {
  await button(page, label).click();
  await page.getByRole('dialog').getByRole('button', { name: label }).click();
}

test.describe.configure({ mode: 'serial' });
test.use({ ignoreHTTPSErrors: true });

let server: ControlPlane;
/** The path of the bundled recipe for PostgreSQL. */
let templatePath: string;

function putProduction(approval: string) {
  const parameters = { storage: '100Gi', replicas: 3, backupSchedule: '0 3 * * *' };
  const recipe = {
    templateKind: 'template',
    templatePath,
    parameters,
    lockedParameters: ['image'],
  };
  const compute = { kind: 'kubernetes', namespace: NAMESPACE };
  const properties = { compute, approval, defaultGroup: 'production', recipes: { [TYPE]: { default: recipe } } };
  return server.send('PUT', PRODUCTION, { properties });
}

async function switchTo(page: Page, account: string, query: string) {
  await button(page, 'Sign out').click();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
  await server.signIn(page, account, query);
}

test.beforeAll(async ({ stack }) => {
  server = new ControlPlane(stack, NAMESPACE, { RADIAL_DEFAULT_ENVIRONMENT: 'true' });
  await server.start();
  const bundled = await server.send('GET', idOf('default', 'Applications.Core/environments', 'default'));
  templatePath = bundled.properties.recipes[TYPE].default.templatePath;
  await server.send('PUT', `${PLANE}/resourceGroups/production`, {});
  await putProduction('None');
  await server.send('PUT', SHOP, { properties: { environment: PRODUCTION } });

  const pack = idOf('default', 'Radius.Core/recipePacks', 'standard');
  const recipes = { [TYPE]: { kind: 'template', source: templatePath, parameters: { storage: '2Gi' } } };
  await server.send('PUT', pack, { properties: { recipes } }, CORE_VERSION);
  const providers = { kubernetes: { namespace: NAMESPACE } };
  await server.send('PUT', STAGING, { properties: { providers, recipePacks: [pack] } }, CORE_VERSION);

  for (const [account, role] of Object.entries({ reader: 'Reader', approver: 'Approver', oncall: 'GraphReader' })) {
    const properties = { principal: { kind: 'serviceAccount', name: `${NAMESPACE}/${account}` }, role };
    await server.send('PUT', `${PLANE}/providers/System.Authorization/roleAssignments/${account}`, { properties });
  }
});

test.afterAll(() => server.stop());

test('the form names each wrong value to a Reader, and offers no Copy until it is corrected', async ({ page }) => {
  await server.signIn(page, 'reader', FORM);
  await expect(manifest(page)).toContainText('Enter a name.');
  await expect(copy(page)).toBeHidden();
  await field(page, 'Name').fill('orders');
  await page.getByText(/^\d+ more/).click();

  for (const [name, value, problem] of [
    ['replicas', 'two', /whole number/],
    ['settings', '{max_connections: 5', /Invalid JSON/],
    ['replicas', '99', /at most 7/],
    ['storage', '20 gigs', /is not a size/],
    ['backupSchedule', 'every night', /is not a cron schedule/],
  ] as const) {
    await expect(copy(page)).toBeVisible();
    await field(page, name).fill(value);
    await expect(copy(page)).toBeHidden();
    await expect(field(page, name)).toHaveAccessibleDescription(problem);
    await expect(manifest(page).getByRole('list', { name: 'Problems' })).toContainText(problem);
    await expect(copy(page)).toBeHidden();
    if (name === 'storage') await expectAccessible(page);
    await field(page, name).fill('');
  }
  await expect(field(page, 'image')).toBeDisabled();
  await expect(button(page, 'Create')).toHaveAccessibleDescription(/Contributor/);
});

test("the form has each environment's defaults and locks, and keeps what was typed", async ({ page }) => {
  await server.signIn(page, 'reader', FORM);
  await expect(field(page, 'storage')).toHaveAccessibleDescription(
    /default "100Gi" · set in the environment production/,
  );
  await expect(field(page, 'replicas')).toHaveAttribute('placeholder', '3');
  await field(page, 'Name').fill('orders');
  await field(page, 'replicas').fill('2');

  await field(page, 'Environment').selectOption(STAGING);
  await expect(field(page, 'storage')).toHaveAttribute('placeholder', '2Gi');
  await page.getByText(/^\d+ more/).click();
  await field(page, 'image').fill('postgres:15');
  await expect(copy(page)).toBeVisible();
  await field(page, 'Environment').selectOption(PRODUCTION);
  await expect(field(page, 'image')).toHaveAccessibleDescription(/is locked/);
  await expect(copy(page)).toBeHidden();

  await page.getByRole('link', { name: 'Overview' }).click();
  await page.goBack();
  await expect(field(page, 'Name')).toHaveValue('orders');
  await expect(field(page, 'replicas')).toHaveValue('2');
  await field(page, 'image').fill('');
  await expect(copy(page)).toBeVisible();
});

test('an environment lists the recipes of its packs', async ({ page }) => {
  await server.signIn(page, 'reader', `?page=environments&id=${STAGING}`);
  await expect(page.getByRole('table', { name: 'Recipes' })).toContainText(/postgreSqlDatabases.*from pack standard/s);
});

test("Create follows its operation to the end, in the environment's group", async ({ page }) => {
  await server.signIn(page, 'root', FORM);
  await field(page, 'Name').fill('doomed');
  await field(page, 'replicas').fill('1');
  await page.getByText(/^\d+ more/).click();
  await field(page, 'serviceName').fill('Only Kubernetes refuses this');
  await confirm(page, 'Create');
  await expect(page.getByRole('alert')).toContainText('The operation has not succeeded');
  await expect(page.getByText('Created doomed.')).toBeHidden();

  await field(page, 'Name').fill('orders');
  await field(page, 'serviceName').fill('');
  await field(page, 'Application').selectOption(SHOP);
  await confirm(page, 'Create');
  await expect(page.getByText('Created orders.')).toBeVisible();
  expect((await server.send('GET', ORDERS, undefined, CORE_VERSION)).properties.provisioningState).toBe('Succeeded');
});

test('a GraphReader sees whether and when a database was backed up, but not why a backup fails', async ({
  page,
  stack,
}) => {
  const kubectl = (...args: string[]) => stack.kubectl('-n', NAMESPACE, ...args);
  const { host } = (await server.send('GET', ORDERS, undefined, CORE_VERSION)).properties;
  const schedule = `cronjob/${host.split('.')[0]}-backup`;
  const responses = await recordResponses(page);
  await server.signIn(page, 'oncall');
  const row = page.getByRole('row', { name: /shop/ });
  await expect(row).toContainText('No backup of orders');

  const template = { metadata: { annotations: { 'fakenode/fate': 'succeed' } } };
  await kubectl('patch', schedule, '-p', JSON.stringify({ spec: { jobTemplate: { spec: { template } } } }));
  await kubectl('create', 'job', 'nightly', `--from=${schedule}`);
  await expect(row).toContainText(/Last backup: \d\d:\d\d/);

  await kubectl('patch', schedule, '-p', JSON.stringify({ spec: { suspend: true } }));
  await expect(row).toContainText('The backups of orders have a problem');
  await page.goto(`${server.url}/dashboard/?node=${ORDERS}`);
  await expect(partsOf(page).panel).toContainText(/Last good backup\s+\d\d:\d\d.*BackupStopped/s);
  await expectAccessible(page);
  expect(responses()).not.toMatch(/suspend|postgresql-|100Gi/);
});

test('a GraphReader sees which member has failed, but not its message', async ({ page, stack }) => {
  const kubectl = (...args: string[]) => stack.kubectl('-n', NAMESPACE, ...args);
  await stack.apply(`{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: refused, namespace: ${NAMESPACE}},
    spec: {type: Radius.Data/redisCaches, parameters: {size: XL}}}`);
  await kubectl('wait', 'recipe/refused', '--for=jsonpath={.status.application}');
  const application = await kubectl('get', 'recipe/refused', '-o=jsonpath={.status.application}');
  await server.send('PUT', application.split('/providers/')[0]!, {});
  await server.send('PUT', application, { properties: { environment: PRODUCTION } });

  const responses = await recordResponses(page);
  await server.signIn(page, 'oncall', `?page=applications&id=${application}`);
  await expect(page.getByRole('list', { name: 'Problems' })).toContainText(/refused.*It is Failed/s);
  await page.locator('.graph-card[data-health=Failed]', { hasText: 'refused' }).click();
  await expect(partsOf(page).state).toContainText('Failed');
  await expect(page.getByRole('alert')).toBeHidden();
  await expectAccessible(page);
  expect(responses()).not.toContain('must be one of');
  await kubectl('delete', 'recipe/refused');
});

test('a deletion names what is at stake, and each role gets only the buttons that work', async ({ page }) => {
  const connections = { db: { source: ORDERS } };
  await server.send('PUT', idOf('production', 'Applications.Core/containers', 'checkout'), {
    properties: { application: SHOP, resourceProvisioning: 'manual', container: { image: 'checkout' }, connections },
  });
  await putProduction('Destructive');
  const dialog = page.getByRole('dialog');
  const atStake = /Environment\s+production\s*orders\s+PostgreSQL, 100Gi,\s+last backup \d\d:\d\d/;

  await server.signIn(page, 'root', `?node=${ORDERS}`);
  await confirm(page, 'Delete');
  await expect(dialog).toContainText(atStake);
  await dialog.getByRole('link', { name: 'Open the plan' }).click();
  await expect(page.getByRole('list', { name: 'Effects' })).toContainText('from its clients: checkout');
  const plan = new URL(page.url()).search;

  await switchTo(page, 'approver', plan);
  await button(page, 'Reject').click();
  await dialog.getByLabel('Comment').fill('Never.');
  await button(page, 'Go back').click();
  await button(page, 'Approve').click();
  await expect(dialog.getByLabel('Comment')).toHaveValue('');
  await expect(dialog).toContainText(atStake);
  await expectAccessible(page);
  await dialog.getByRole('button', { name: 'Approve' }).click();
  await expect(button(page, 'Apply')).toHaveAccessibleDescription(/\/root, and only its author can apply it/);
  await expect(button(page, 'Apply')).toBeDisabled();

  await switchTo(page, 'root', plan);
  await confirm(page, 'Apply');
  await expect(page.getByText('The operation has succeeded.')).toBeVisible();
  await expect(page.getByRole('main')).toContainText('This plan has been applied.');
  await expect(page.getByRole('main')).not.toContainText(/When it is applied|undone until/);
  await expectAccessible(page);

  await page.getByRole('main').getByRole('link', { name: 'Recovery' }).click();
  const purge = page.getByRole('row', { name: /orders/ }).getByRole('button', { name: 'Purge' });
  await purge.click();
  await expect(dialog).toContainText(/Environment\s+production\s*Data\s+1\d\dGi.*Deleted\s+\d\d:\d\d/s);
  await expectAccessible(page);
  await button(page, 'Go back').click();
  await switchTo(page, 'approver', '?page=recovery');
  await expect(purge).toHaveAccessibleDescription(/only its Owners may purge/);
  await expect(purge).toBeDisabled();
});
