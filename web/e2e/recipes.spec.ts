import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, expectAccessible, test } from './fixtures.ts';

const GROUP = '/planes/radius/local/resourceGroups/recipes-page';
const EXTENDERS = 'Applications.Core/extenders';
const ENVIRONMENT = `${GROUP}/providers/Applications.Core/environments/kitchen`;
const COMPUTE = { kind: 'kubernetes', namespace: 'default' };
const MARKUP = '<img src=x onerror=alert(1)>';

/** Writes a recipe that creates nothing, and returns its path. */
function writeRecipe(version: string): string {
  const template = {
    $schema: 'https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#',
    contentVersion: '1.0.0.0',
    parameters: {
      size: { type: 'int', defaultValue: 3, maxValue: 9, metadata: { description: MARKUP } },
      note: { type: 'string', defaultValue: '' },
      password: { type: 'securestring', defaultValue: 'default-password' },
    },
    resources: [],
    outputs: { version: { type: 'string', value: version } },
  };
  mkdirSync(test.info().outputDir, { recursive: true });
  const file = test.info().outputPath(`${version}.json`);
  writeFileSync(file, JSON.stringify(template));
  return `file://${file}`;
}

test.beforeAll(({ stack }) => stack.request('PUT', GROUP, {}));

test('a recipe shows its parameters, its resources and its rollout', async ({ page, stack }) => {
  await page.goto('?page=recipes&text=kitchen+soup');
  await expect(page.getByRole('searchbox', { name: 'Filter recipes' })).toHaveValue('kitchen soup');
  const parameters = { size: 5, note: 'x'.repeat(500_000), password: 'registered-password' };
  const recipes = { [EXTENDERS]: { soup: { templateKind: 'template', templatePath: writeRecipe('v1'), parameters } } };
  await stack.request('PUT', ENVIRONMENT, {
    properties: { compute: COMPUTE, recipes },
  });
  await page.getByRole('row', { name: 'soup' }).getByRole('link', { name: EXTENDERS }).click();

  await expect(page.getByRole('row', { name: /^size/ }).getByRole('cell')).toHaveText([
    `size${MARKUP}`,
    /int\s+at most 9 · default 3/,
    '5',
  ]);
  await expect(page.getByRole('row', { name: /^password/ })).toContainText('hidden because it is secure');
  await expect(page.getByRole('button', { name: 'Show more' })).toBeVisible();
  expect(await page.content()).not.toMatch(/(default|registered)-password/);

  for (const name of ['lunch', 'supper']) {
    const properties = { environment: ENVIRONMENT, recipe: { name: 'soup' } };
    await stack.request('PUT', `${GROUP}/providers/${EXTENDERS}/${name}`, { properties });
  }
  await expect(page.getByRole('row', { name: 'supper' })).toContainText('Ready');
  await expect(page.getByRole('link', { name: 'lunch' })).toHaveAttribute(
    'href',
    `?node=${GROUP}/providers/${EXTENDERS}/lunch`,
  );

  const recipe = { resourceType: EXTENDERS, name: 'soup' };
  await stack.request('POST', `${ENVIRONMENT}/startRollout`, {
    ...recipe,
    templatePath: writeRecipe('v2'),
    stages: [1],
    pause: true,
  });
  await expect(page.getByText('Paused')).toBeVisible();
  await expect(page.getByText('1 of 2 resources updated')).toBeVisible();
  await expectAccessible(page);
  await stack.request('POST', `${ENVIRONMENT}/resumeRollout`, recipe);
  await expect(page.getByText('2 of 2 resources updated')).toBeVisible();
});

test('a long list is paged and filtered in the address, and shows no credential of a path', async ({ page, stack }) => {
  const registration = {
    templateKind: 'terraform',
    templatePath: 'git::https://ann:path-token@127.0.0.1:1/a.git?ref=v1&sshkey=path-key',
  };
  const named = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`dish${i + 1}`, registration]));
  await stack.request('PUT', `${ENVIRONMENT}-canteen`, {
    properties: { compute: COMPUTE, recipes: { [EXTENDERS]: named } },
  });
  await page.goto('?page=recipes');
  await page.getByRole('searchbox', { name: 'Filter recipes' }).pressSequentially('canteen');
  await expect(page.getByRole('row')).toHaveCount(51);
  await page.getByRole('button', { name: 'Next' }).click();
  await page.reload();
  await expect(page.getByRole('row')).toHaveCount(11);
  await expect(page.getByRole('row').last()).toContainText(/dish60.*git::https:\/\/127.0.0.1:1\/a.git\?ref=v1/);
  expect(await page.content()).not.toMatch(/path-(token|key)/);
  await expectAccessible(page);
  await stack.request('DELETE', `${ENVIRONMENT}-canteen`);
  await expect(page.getByText('Nothing matches the filter.')).toBeVisible();
});

test('a pack shows its recipes and the environments that use it', async ({ page, stack }) => {
  const put = (id: string, properties: object) => stack.request('PUT', id, { properties }, '2025-08-01-preview');
  const pack = `${GROUP}/providers/Radius.Core/recipePacks/pantry`;
  await page.goto('?page=packs');
  await put(pack, { recipes: { 'Radius.Data/redisCaches': { kind: 'template', source: writeRecipe('v1') } } });
  await page.getByRole('link', { name: 'pantry' }).click();
  await put(`${GROUP}/providers/Radius.Core/environments/bakery`, {
    recipePacks: [pack],
    recipeParameters: { 'Radius.Data/redisCaches': { size: 7 } },
  });
  await expect(page.getByRole('table', { name: 'Environments' })).toContainText('bakery');
  await expectAccessible(page);
  await page.getByRole('link', { name: 'Radius.Data/redisCaches' }).click();
  await expect(page.getByRole('row', { name: /^size/ })).toContainText(/7\s+in bakery/);
});
