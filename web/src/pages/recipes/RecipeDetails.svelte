<!-- @component Shows a recipe's template, rollout, parameters and resources. -->
<script lang="ts">
  import { ApiError } from '../../api/client.ts';
  import type { Rollout } from '../../api/types.gen.ts';
  import Failure from '../../components/Failure.svelte';
  import Health from '../../components/Health.svelte';
  import Value from '../../components/Value.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import { sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import NodeTable from '../catalog/NodeTable.svelte';
  import Table from '../catalog/Table.svelte';
  import EnvironmentLinks from './EnvironmentLinks.svelte';
  import RecipeParameters from './RecipeParameters.svelte';
  import { publicPath, usage, type Recipe } from './recipes.ts';

  /** `copies` has the recipe and those that other environments have registered with the same template. */
  let { recipe, copies }: { recipe: Recipe; copies: Recipe[] } = $props();
  const others = $derived(copies.filter((copy) => copy !== recipe));

  const HEALTH: Record<string, string> = {
    Running: 'Progressing',
    Undoing: 'Progressing',
    Paused: 'Waiting',
    Stopped: 'Failed',
  };
  const rollout = live(
    async (signal) => {
      const { source, type, name } = recipe;
      const options = { method: 'POST', apiVersion: source.apiVersion, body: { resourceType: type, name }, signal };
      return api.json<Rollout>(`${source.id}/getRollout`, options).catch((error: unknown) => {
        if (error instanceof ApiError && error.status === 404) return null;
        throw error;
      });
    },
    (id) => sameId(id, recipe.source.id),
  );
</script>

<dl class="card">
  <dt>Type</dt>
  <dd><a href={href({ page: 'types', id: recipe.type })}>{clip(recipe.type)}</a></dd>
  {#if recipe.inPack}
    <dt>Pack</dt>
    <dd>
      <a href={href({ page: 'packs', id: recipe.source.id })}>{recipe.source.name}</a>{recipe.heldVersion
        ? ' (held)'
        : ''}
    </dd>
  {/if}
  <dt>Environments</dt>
  <dd><EnvironmentLinks environments={recipe.environments} /></dd>
  {#if others.length}
    <dt>Also registered in</dt>
    <dd>
      <EnvironmentLinks page="recipes" environments={others.map(({ id, source }) => ({ id, name: source.name }))} />
    </dd>
  {/if}
  <dt>Template</dt>
  <dd><Value value={recipe.templatePath} /></dd>
  <dt>Kind</dt>
  <dd>{recipe.templateKind}</dd>
  {#if recipe.templateVersion}
    <dt>Version</dt>
    <dd>{clip(recipe.templateVersion)}</dd>
  {/if}
  {#if recipe.deletionPolicy}
    <dt>Deletion policy</dt>
    <dd>{recipe.deletionPolicy}</dd>
  {/if}
</dl>

{#if rollout.error}
  <Failure error={rollout.error} retry={rollout.reload} />
{:else if rollout.value}
  {const { state, from, to, stage, updated, skipped, total, failures } = $derived(rollout.value)}
  <h2>Rollout</h2>
  <dl class="card">
    <dt>State</dt>
    <dd><Health value={HEALTH[state] ?? state} label={state} /></dd>
    <dt>From</dt>
    <dd><Value value={publicPath(from)} /></dd>
    <dt>To</dt>
    <dd><Value value={publicPath(to)} /></dd>
    <dt>Progress</dt>
    <dd>Stage {stage}: {updated} of {total} resources updated, {skipped} skipped</dd>
  </dl>
  {#if failures?.length}
    <Table label="Failures of the rollout" columns={['Resource', 'Error']} rows={failures}>
      {#snippet children({ id, message })}
        <td>
          {#if id}<a href={href({ node: id })}>{id}</a>{/if}
        </td>
        <td><Value value={message} /></td>
      {/snippet}
    </Table>
  {/if}
{/if}

<h2>Parameters</h2>
<RecipeParameters {recipe} />

<h2>Where it is used{others.length ? ', in all of these environments' : ''}</h2>
<NodeTable
  label="Resources"
  nodes={copies.flatMap(usage(topology.nodes))}
  empty="No resource that you may see uses this recipe."
/>
