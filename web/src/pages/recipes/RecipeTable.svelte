<!-- @component Lists recipes with their templates and the number of their resources. -->
<script lang="ts">
  import { clip } from '../../forms/text.ts';
  import { withShortDigest } from '../../graph/versions.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { topology } from '../../shell/session.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import EnvironmentLinks from './EnvironmentLinks.svelte';
  import { groupCopies, usage, type Recipe } from './recipes.ts';

  let { recipes }: { recipes: Recipe[] } = $props();
  const usersOf = $derived(usage(topology.nodes));
</script>

<Table
  label="Recipes"
  columns={['Recipe', 'Environments', 'Template', 'Resources']}
  rows={groupCopies(recipes)}
  empty="There are no recipes. Add one with radial recipe register."
  command="radial recipe register"
  text={(copies) =>
    copies.flatMap((r) => [
      r.name,
      r.type,
      r.source.name,
      r.templateKind,
      r.templatePath,
      ...r.environments.map((e) => e.name),
    ])}
>
  {#snippet children(copies)}
    {const recipe = $derived(copies[0]!)}
    <td>
      <a href={href({ page: 'recipes', id: recipe.id })}>{clip(recipe.type)}</a><small>{clip(recipe.name)}</small>
    </td>
    <td>
      {#if copies.length > 1}
        <!-- The copies may differ in their parameters, so each environment leads to its own. -->
        <EnvironmentLinks page="recipes" environments={copies.map(({ id, source }) => ({ id, name: source.name }))} />
      {:else}
        <EnvironmentLinks environments={recipe.environments} />
      {/if}
      {#if recipe.inPack}<small>from pack {recipe.source.name}{recipe.heldVersion ? ' (held)' : ''}</small>{/if}
    </td>
    <td>
      <code title={clip(recipe.templatePath)}>{clip(withShortDigest(recipe.templatePath))}</code><small>
        {recipe.templateKind}
        {clip(recipe.templateVersion)}
      </small>
    </td>
    <td>{topology.snapshots ? copies.flatMap(usersOf).length : ''}</td>
  {/snippet}
</Table>
