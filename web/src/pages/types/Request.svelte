<!-- @component Shows what a team pastes into its chart to request a type, and what its workload then gets. -->
<script lang="ts">
  import type { CatalogType } from '../../api/types.gen.ts';
  import Command from '../../components/Command.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import { address } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { changesCatalog, environmentsOf, readCatalog } from './offers.ts';

  let { offered }: { offered: CatalogType } = $props();

  const environments = $derived(environmentsOf([offered]));
  const type = $derived(offered.name);
  const environment = $derived(
    (
      environments.find(({ id }) => id === address.get('in')) ??
      environments.find(({ id }) => id.endsWith('/default')) ??
      environments[0]
    )?.id,
  );
  const recipes = $derived(offered.offers.find((offer) => offer.environment === environment)?.recipes ?? []);
  const recipe = $derived([address.get('recipe'), 'default'].find((name) => recipes.includes(name)) ?? recipes[0]);
  const answer = live((signal) => readCatalog(api, signal, { type, environment, recipe }), changesCatalog);
</script>

<section class="card" aria-label="Request">
  <div class="row">
    <label>
      Environment
      <select value={environment} onchange={(event) => address.update({ in: event.currentTarget.value })}>
        {#each environments as { id, label } (id)}<option value={id}>{label}</option>{/each}
      </select>
    </label>
    {#if recipes.length > 1}
      <label>
        Recipe
        <select value={recipe} onchange={(event) => address.update({ recipe: event.currentTarget.value })}>
          {#each recipes as name (name)}<option>{name}</option>{/each}
        </select>
      </label>
    {/if}
  </div>
  <Loaded query={answer}>
    {#snippet children({ example })}
      {#if example}
        <div class="steps">
          <div>
            <strong>1. Add a Recipe to your chart</strong>
            <Command text={example.manifest} what="the Recipe" yaml />
          </div>
          <div>
            <strong>2. Annotate your workload</strong>
            <Command text={example.annotations} what="the annotation" yaml />
          </div>
          <div>
            <strong>3. Read these variables</strong>
            <ul aria-label="Variables">
              {#each example.variables as name (name)}<li><code>{name}</code></li>{/each}
            </ul>
          </div>
        </div>
        {#if example.parameters?.length}
          <div class="parameters">
            <p>
              <strong>Parameters</strong>
              <span class="muted">Set them in <code>spec.parameters</code> of the Recipe.</span>
            </p>
            <Table
              label="Parameters"
              columns={['Parameter', 'Type', 'Default', 'Description']}
              rows={example.parameters}
            >
              {#snippet children(parameter)}
                <td class="unbroken"><code>{parameter.name}</code></td>
                <td class="unbroken">{parameter.type}</td>
                <td>
                  {#if parameter.required}
                    <strong>Required</strong>
                  {:else if parameter.default}
                    <code>{parameter.default}</code>
                  {/if}
                  {#if parameter.registered}<small>Set by the environment</small>{/if}
                </td>
                <td>{parameter.description}</td>
              {/snippet}
            </Table>
          </div>
        {/if}
        {#if example.rules?.length || example.lockedParameters?.length}
          <strong>Rules</strong>
          <ul aria-label="Rules">
            {#each example.rules ?? [] as { source, path, rule, message }, i (i)}
              <li>
                {path ? `${path}: ` : ''}{message ?? ''} <code>{rule}</code>
                <small class="muted">of the {source}</small>
              </li>
            {/each}
            {#each example.lockedParameters ?? [] as name (name)}
              <li>The parameter <code>{name}</code> is locked.</li>
            {/each}
          </ul>
        {/if}
        {#each example.notes ?? [] as note (note)}<p class="muted">{note}</p>{/each}
      {/if}
    {/snippet}
  </Loaded>
</section>

<style>
  section {
    margin-bottom: 12px;
  }
  .steps {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 320px), 1fr));
    gap: 8px 20px;
    margin-top: 16px;
  }
  .parameters,
  .parameters p {
    margin-bottom: 8px;
  }
  .unbroken {
    white-space: nowrap;
  }
  ul {
    margin: 8px 0;
    padding: 9px 0;
    list-style: none;
  }
  p {
    margin: 4px 0 0;
  }
</style>
