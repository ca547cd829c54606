<script lang="ts">
  import { keyOf } from '../../api/client.ts';
  import Loaded from '../../components/Loaded.svelte';
  import { clip } from '../../forms/text.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import TypeDetails from './TypeDetails.svelte';
  import { PROVIDERS, readTypes } from './types.ts';

  const types = live((signal) => readTypes(api, signal), PROVIDERS);
  const id = $derived(address.get('id'));
  const type = $derived(types.value?.find(({ name }) => sameId(name, id)));
  const byType = $derived(Map.groupBy(topology.nodes.values(), (n) => (sameId(n.id, n.resource) ? keyOf(n.type) : '')));
</script>

{#key id}
  {#if id}
    <Frame title="Types" item={type?.name ?? id} about={clip(type?.description, 1000)}>
      <Loaded query={types}>
        {#if type}
          <TypeDetails {type} resources={byType.get(keyOf(id)) ?? []} />
        {:else}
          <p class="notice">This type is not registered.</p>
        {/if}
      </Loaded>
    </Frame>
  {:else}
    <Frame title="Types" about="The kinds of resources that teams can request.">
      <Loaded query={types}>
        {#snippet children(rows)}
          <Table
            label="Types"
            columns={['Type', 'Versions', 'Resources in the graph']}
            {rows}
            text={(t) => [t.name, t.description]}
          >
            {#snippet children(row)}
              {const others = $derived(Object.keys(row.apiVersions).length - 1)}
              <td>
                <a href={href({ page: 'types', id: row.name })}>{row.name}</a><small>{clip(row.description)}</small>
              </td>
              <td>
                {row.defaultApiVersion}{#if others > 0}<small>and {others} more</small>{/if}
              </td>
              <td>{topology.snapshots ? (byType.get(keyOf(row.name))?.length ?? 0) : ''}</td>
            {/snippet}
          </Table>
        {/snippet}
      </Loaded>
    </Frame>
  {/if}
{/key}
