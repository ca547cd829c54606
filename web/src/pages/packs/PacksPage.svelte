<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import Loaded from '../../components/Loaded.svelte';
  import { address, href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { groupOf, sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import EnvironmentLinks from '../recipes/EnvironmentLinks.svelte';
  import { readRecipes, REGISTRATIONS } from '../recipes/recipes.ts';
  import RecipeTable from '../recipes/RecipeTable.svelte';

  const all = live((signal) => readRecipes(api, signal), REGISTRATIONS);
  const id = $derived(address.get('id'));
  const pack = $derived(all.value?.packs.find((other) => sameId(other.id, id)));
</script>

{#key id}
  {#if id}
    <Frame title="Packs" item={nameOf(id)}>
      <Loaded query={all}>
        {#if pack}
          <h2>Recipes</h2>
          <RecipeTable recipes={[...pack.recipes, ...pack.held]} />
          <h2>Environments</h2>
          <Table
            label="Environments"
            columns={['Name', 'Group']}
            rows={pack.environments}
            empty="No environment that you may see uses this pack."
          >
            {#snippet children(environment)}
              <td><EnvironmentLinks environments={[environment]} /></td>
              <td>{groupOf(environment.id)}</td>
            {/snippet}
          </Table>
        {:else}
          <p class="notice">This pack does not exist, or you may not see it.</p>
        {/if}
      </Loaded>
    </Frame>
  {:else}
    <Frame title="Packs" about="Sets of recipes that environments share.">
      <Loaded query={all}>
        {#snippet children({ packs })}
          <Table
            label="Packs"
            columns={['Name', 'Group', 'Recipes', 'Environments']}
            rows={packs}
            empty="There are no packs that you may see. Create one with radial recipe-pack."
            command="radial recipe-pack"
            text={(p) => [p.name, groupOf(p.id), ...p.recipes.map((r) => r.type), ...p.environments.map((e) => e.name)]}
          >
            {#snippet children(row)}
              <td><a href={href({ page: 'packs', id: row.id })}>{row.name}</a></td>
              <td>{groupOf(row.id)}</td>
              <td>{row.recipes.length}</td>
              <td><EnvironmentLinks environments={row.environments} /></td>
            {/snippet}
          </Table>
        {/snippet}
      </Loaded>
    </Frame>
  {/if}
{/key}
