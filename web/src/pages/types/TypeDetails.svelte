<!-- @component Shows one version of a type: its schema, its resources, or the form that creates one. -->
<script lang="ts">
  import type { CatalogType, TopologyNode } from '../../api/types.gen.ts';
  import { formatJson } from '../../forms/json.ts';
  import type { Schema } from '../../forms/schema.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import NodeTable from '../catalog/NodeTable.svelte';
  import Request from './Request.svelte';
  import ResourceForm from './ResourceForm.svelte';
  import SchemaTree from './SchemaTree.svelte';
  import { commandFor, needsRecipe, type Type } from './types.ts';

  /** `offered` is the type's entry in the catalog, if any environment offers it. */
  let { type, offered, resources }: { type: Type; offered?: CatalogType; resources: TopologyNode[] } = $props();

  const versions = $derived(Object.keys(type.apiVersions).sort().reverse());
  const version = $derived(versions.find((v) => v === address.get('version')) ?? type.defaultApiVersion ?? '');
  const schema = $derived((type.apiVersions[version]?.schema ?? {}) as Schema);
  const tabs = $derived({ '': 'Overview', resources: `Resources (${resources.length})`, create: 'Create a resource' });
  const tab = $derived(address.get('tab'));
</script>

<div class="row tabs">
  <nav class="row" aria-label="Views of the type">
    {#each Object.entries(tabs) as [name, title] (name)}
      <a
        href={address.with({ tab: name, text: undefined, p: undefined })}
        aria-current={name === tab ? 'page' : undefined}
      >
        {title}
      </a>
    {/each}
  </nav>
  <label>
    Version
    <select value={version} onchange={(event) => address.update({ version: event.currentTarget.value })}>
      {#each versions as name (name)}<option>{name}</option>{/each}
    </select>
  </label>
</div>

{#if tab === 'resources'}
  <NodeTable label="Resources" nodes={resources} empty="The graph has no resource of this type that you may see." />
{:else if tab === 'create' && commandFor(type)}
  <p class="card">Resources of this type are created by {commandFor(type)}.</p>
{:else if tab === 'create'}
  <!-- The form keeps its input when another type is registered. -->
  {#key version + formatJson(schema)}<ResourceForm {type} {offered} {version} {schema} />{/key}
{:else}
  {#if offered?.successor}
    <p class="notice">
      For new resources, prefer <a href={href({ page: 'types', id: offered.successor })}>{offered.successor}</a>.
    </p>
  {/if}
  {#if offered}
    <Request {offered} />
  {:else if needsRecipe(type)}
    <p class="notice">
      No environment offers this type. An administrator can add a recipe with radial recipe register.
    </p>
  {/if}
  <section class="card" aria-label="Schema">
    {#key version}<SchemaTree declared={schema} root={schema} />{/key}
  </section>
  <p class="muted">
    Every type also has the properties environment, application, connections, codeReference, recipe,
    resourceProvisioning and resources.
  </p>
{/if}

<style>
  .tabs {
    justify-content: space-between;
    margin-bottom: 12px;
  }
  nav {
    gap: 16px;
  }
  nav a {
    padding: 6px 0;
    color: var(--muted);
    text-decoration: none;
    border-bottom: 2px solid transparent;
  }
  nav a[aria-current] {
    color: var(--text);
    border-color: var(--accent);
  }
</style>
