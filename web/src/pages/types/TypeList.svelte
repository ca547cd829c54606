<!-- @component Lists the types that can be requested, in any environment or in one, or else all registered types. -->
<script lang="ts">
  import { keyOf } from '../../api/client.ts';
  import type { Catalog } from '../../api/types.gen.ts';
  import { clip } from '../../forms/text.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { environmentsOf, offeredIn } from './offers.ts';
  import type { Type } from './types.ts';

  interface Props {
    types: Type[];
    catalog: Catalog;
    /** Returns the number of a type's resources, if it is known. */
    count: (type: string) => number | undefined;
  }
  let { types, catalog, count }: Props = $props();

  const ALL = 'all';
  const environments = $derived(environmentsOf(catalog.types));
  const filter = $derived(address.get('in'));
  const rows = $derived.by(() => {
    if (filter !== ALL) {
      return catalog.types
        .map((type) => ({ ...type, here: type.offers.filter((offer) => !filter || offer.environment === filter) }))
        .filter(({ here }) => here.length);
    }
    const offered = new Map(catalog.types.map((type) => [keyOf(type.name), type]));
    return types.map(({ name, description }) => {
      const { offers = [], successor } = offered.get(keyOf(name)) ?? {};
      return { name, description, successor, offers, here: offers };
    });
  });
</script>

<p>
  <label>
    Offered in
    <select value={filter} onchange={(event) => address.update({ in: event.currentTarget.value, p: undefined })}>
      <option value="">Any environment</option>
      {#each environments as { id, label } (id)}<option value={id}>{label}</option>{/each}
      <option value={ALL}>Anywhere or nowhere (all types)</option>
    </select>
  </label>
</p>
{#each catalog.warnings ?? [] as warning, i (i)}<p class="notice">{warning}</p>{/each}
<Table
  label="Types"
  columns={['Type', 'Offered in', 'Recipes', 'Resources']}
  {rows}
  text={(type) => [type.name, type.description]}
  empty="Nothing is offered here. An administrator can add a recipe with radial recipe register."
  command="radial recipe register"
>
  {#snippet children(row)}
    <td>
      <a href={href({ page: 'types', id: row.name, in: filter === ALL ? undefined : filter })}>{row.name}</a>
      <small>{row.successor ? `Prefer ${row.successor}.` : clip(row.description)}</small>
    </td>
    <td class={{ muted: !row.offers.length }}>{offeredIn(row, environments) || 'Not offered'}</td>
    <td>{clip([...new Set(row.here.flatMap(({ recipes }) => recipes))].sort().join(', '))}</td>
    <td>{count(row.name)}</td>
  {/snippet}
</Table>
