<!-- @component Lists the addresses of an adopted workload, or of those in an application, that lead to no card. -->
<script lang="ts">
  import { keyOf, SYSTEM } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { AddressList, TopologyNode, UnresolvedAddress } from '../api/types.gen.ts';
  import Failure from '../components/Failure.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import NodeLink from '../overview/NodeLink.svelte';
  import { api } from '../shell/session.svelte.ts';

  let { node }: { node: TopologyNode } = $props();

  const id = $derived(node.id);
  const list = query(
    (signal) => api.json<AddressList>(`${SYSTEM}/addresses`, { query: { id }, signal }),
    () => {
      const members = graph.applications.get(keyOf(id))?.members ?? [node];
      return `${graph.revisionOf(members.map((member) => keyOf(member.id)))} ${members.map(({ edges }) => edges?.length)}`;
    },
  );

  function textOf({ host, port }: UnresolvedAddress): string {
    if (!port) return host;
    return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  }
</script>

{#snippet section(title: string, addresses: UnresolvedAddress[] = [], note = '')}
  {#if addresses.length}
    <section aria-label={title}>
      <h3>{title}</h3>
      {#if note}<p class="muted">{note}</p>{/if}
      <ul class="entries">
        {#each Map.groupBy(addresses, textOf) as [text, all] (text)}
          {const { from, foundIn } = $derived(all[0]!)}
          {const others = $derived(new Set(all.map((address) => address.from)).size - 1)}
          <li>
            <code>{text}</code>
            <small class="muted">
              {#if keyOf(from) === keyOf(id)}
                found in {foundIn}
              {:else}
                of <NodeLink id={from} />{others ? ` and ${others} more` : ''}
              {/if}
              {#if all.every(({ shared }) => shared)}(shared settings){/if}
            </small>
          </li>
        {/each}
      </ul>
    </section>
  {/if}
{/snippet}

{#if list.error}
  <Failure error={list.error} retry={list.reload} />
{:else if list.value}
  {@render section(
    'Unresolved addresses',
    list.value.unresolved,
    "Their targets may be another team's, not adopted, or missing.",
  )}
  {@render section('External hosts', list.value.externalHosts)}
  {#if list.value.findingOff?.some((other) => keyOf(other) === keyOf(id))}
    <p class="muted">Its annotation radapp.io/find-connections turns the search for addresses off.</p>
  {/if}
{/if}

<style>
  code {
    overflow-wrap: anywhere;
  }
</style>
