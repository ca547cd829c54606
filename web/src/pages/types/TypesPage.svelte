<script lang="ts">
  import { keyOf } from '../../api/client.ts';
  import Loaded from '../../components/Loaded.svelte';
  import { clip } from '../../forms/text.ts';
  import { address } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import { changesCatalog, readCatalog } from './offers.ts';
  import TypeDetails from './TypeDetails.svelte';
  import TypeList from './TypeList.svelte';
  import { PROVIDERS, readTypes } from './types.ts';

  const types = live((signal) => readTypes(api, signal), PROVIDERS);
  const catalog = live((signal) => readCatalog(api, signal), changesCatalog);
  const id = $derived(address.get('id'));
  const type = $derived(types.value?.find(({ name }) => sameId(name, id)));
  const byType = $derived(Map.groupBy(topology.nodes.values(), (n) => (sameId(n.id, n.resource) ? keyOf(n.type) : '')));
  const count = (name: string) => (topology.snapshots ? (byType.get(keyOf(name))?.length ?? 0) : undefined);
</script>

{#key id}
  {#if id}
    <Frame title="Catalog" item={type?.name ?? id} about={clip(type?.description, 1000)}>
      <Loaded query={types}>
        {#if type}
          <Loaded query={catalog}>
            {#snippet children(offers)}
              {const offered = $derived(offers.types.find(({ name }) => sameId(name, id)))}
              <TypeDetails {type} {offered} resources={byType.get(keyOf(id)) ?? []} />
            {/snippet}
          </Loaded>
        {:else}
          <p class="notice">This type is not registered.</p>
        {/if}
      </Loaded>
    </Frame>
  {:else}
    <Frame title="Catalog" about="What you can request, and where. Choose a type to get a Recipe to paste.">
      <Loaded query={types}>
        {#snippet children(all)}
          <Loaded query={catalog}>
            {#snippet children(offers)}<TypeList types={all} catalog={offers} {count} />{/snippet}
          </Loaded>
        {/snippet}
      </Loaded>
    </Frame>
  {/if}
{/key}
