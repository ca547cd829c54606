import { expect, test } from 'vitest';
import { nameOf, type Client } from '../../api/client.ts';
import { groupCopies, readRecipes, type Recipe } from './recipes.ts';

test('each recipe lists the environments for which the server reports it', async () => {
  const source = (name: string, properties = {}) => ({ id: `/${name}`, name, properties });
  const report = (name: string, recipe: object) => ({
    environment: `/${name}`,
    packs: [{ id: '/DATA' }],
    recipes: [{ name: 'default', resourceType: 'A.B/c', ...recipe }],
  });
  const lists: Record<string, object[]> = {
    environments: [source('dev'), source('prod'), source('staging')],
    recipePacks: [source('data', { recipes: { 'A.B/c': { source: 'newest' } } })],
    effectiveRecipes: [
      report('dev', { templatePath: 'own' }),
      report('prod', { templatePath: 'held', pack: '/data', heldVersion: '1' }),
      report('staging', { pack: '/data', parameters: { size: 7, tier: 1 }, environmentParameters: ['size'] }),
    ],
  };
  const list = (path: string) => Promise.resolve(path.endsWith('Radius.Core/environments') ? [] : lists[nameOf(path)]);

  const { recipes, packs } = await readRecipes({ list } as unknown as Client, new AbortController().signal);

  const uses = recipes.map((r) => [r.templatePath, r.environments.map(({ name }) => name)]);
  expect(Object.fromEntries(uses)).toEqual({ own: ['dev'], held: ['prod'], newest: ['staging'] });
  expect(packs[0]!.environments).toHaveLength(3);
  expect(packs[0]!.recipes[0]!.overrides).toEqual([{ environment: 'staging', parameters: { size: 7 } }]);
});

test('copies of a recipe share a row, but other versions and packs do not', () => {
  const recipe = (id: string, fields = {}) =>
    ({ id, type: 'A.B/c', name: 'default', templatePath: 'v1', ...fields }) as Recipe;
  const all = [recipe('dev'), recipe('next', { templatePath: 'v2' }), recipe('prod'), recipe('pack', { inPack: true })];

  expect(groupCopies(all).map((copies) => copies.map(({ id }) => id))).toEqual([['dev', 'prod'], ['next'], ['pack']]);
});
