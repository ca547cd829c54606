<!-- @component Lists what a schema contains. Nested schemas are rendered on demand, because they can be recursive. -->
<script lang="ts">
  import { display, isObject } from '../../forms/json.ts';
  import { alternativesOf, describeRules, resolve, SENSITIVE, typeOf, type Schema } from '../../forms/schema.ts';
  import { clip } from '../../forms/text.ts';
  import SchemaTree from './SchemaTree.svelte';

  let { declared, root, sensitive = false }: { declared: Schema; root: Schema; sensitive?: boolean } = $props();

  function partsOf(schema: Schema): { name: string; part: Schema; isProperty?: boolean }[] {
    return [
      ...Object.entries(schema.properties ?? {}).map(([name, part]) => ({ name, part, isProperty: true })),
      ...(isObject(schema.additionalProperties) ? [{ name: 'Any key', part: schema.additionalProperties }] : []),
      ...(schema.items ? [{ name: 'Each item', part: schema.items }] : []),
      ...alternativesOf(schema).map((part, i) => ({ name: `Alternative ${i + 1}`, part })),
    ];
  }

  const parent = $derived(resolve(declared, root));
  const parts = $derived(partsOf(parent));
  let limit = $state(200);
  let open: boolean[] = $state([]);
</script>

<ul>
  {#each parts.slice(0, limit) as { name, part, isProperty }, i (i)}
    {const schema = $derived(resolve(part, root))}
    {const hidden = $derived(sensitive || Boolean(schema[SENSITIVE]))}
    {const choices = $derived(!hidden && schema.enum && `one of ${schema.enum.map(display).join(', ')}`)}
    {const nested = $derived(partsOf(schema).length)}
    <li>
      <div class="row">
        {#if isProperty}<strong><code>{clip(name)}</code></strong>{:else}<em>{name}</em>{/if}
        <span class="muted">{typeOf(schema)}{schema.nullable ? ' or null' : ''}</span>
        {#if isProperty && parent.required?.includes(name)}<span class="tag">required</span>{/if}
        {#if schema.readOnly}<span class="tag">read-only</span>{/if}
        {#if hidden}<span class="tag warn">sensitive</span>{/if}
      </div>
      <div>{clip(schema.description ?? schema.title, 1000)}</div>
      <small class="muted">{clip([choices, describeRules(schema, hidden)].filter(Boolean).join(' · '), 500)}</small>
      {#if nested}
        <details ontoggle={(event) => (open[i] = event.currentTarget.open)}>
          <summary class="muted">Contents of {clip(isProperty ? name : name.toLowerCase())}</summary>
          {#if open[i]}<SchemaTree declared={part} {root} sensitive={hidden} />{/if}
        </details>
      {/if}
    </li>
  {:else}
    <li class="muted">The schema declares no properties of its own.</li>
  {/each}
</ul>
{#if parts.length > limit}
  <button type="button" onclick={() => (limit *= 4)}>Show more ({parts.length - limit} left)</button>
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  :global(details) > ul {
    margin-left: 4px;
    padding-left: 14px;
    border-left: 2px solid var(--border);
  }
  li {
    padding: 6px 0;
  }
  li + li {
    border-top: 1px solid var(--border);
  }
  .tag {
    padding: 0 8px;
    font-size: 12px;
    background: var(--raised);
    border-radius: 10px;
  }
</style>
