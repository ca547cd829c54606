<!-- @component The content of <radial-graph>: a graph that follows the topology, and the state of its connection. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Client } from '../../api/client.ts';
  import { Topology } from '../../api/topology.svelte.ts';
  import type { TopologyNode } from '../../api/types.gen.ts';
  import Graph from '../Graph.svelte';

  interface Props {
    attribute: (name: string) => string | undefined;
    fetcher: () => ((url: string, init: RequestInit) => Promise<Response>) | undefined;
    onselect: (node: TopologyNode | null) => void;
  }
  let { attribute, fetcher, onselect }: Props = $props();
  /** The server that this script came from. The variable keeps the bundler from treating the address as a file. */
  const script = import.meta.url;
  let topology = $state.raw(new Topology());
  let selected: string | undefined = $state();
  const nodes = $derived(topology.nodes);

  $effect(() => {
    const send = fetcher() ?? fetch;
    // The browser's own fetch throws if it is called as a method of another object.
    const client = new Client(attribute('server') ?? new URL('..', script).href, (url, init) => send(url, init));
    const query = { application: attribute('application'), environment: attribute('environment') };
    return untrack(() => (topology = new Topology()).follow(client, query));
  });

  function select(key: string | undefined) {
    selected = key;
    onselect(nodes.get(key ?? '') ?? null);
  }
</script>

<div role="status">
  {#if topology.status === 'connecting'}
    <p class="muted">Loading…</p>
  {:else if topology.status === 'refused'}
    <p class="notice"><strong>The Radial server refused the request.</strong> {topology.refusal}</p>
  {:else if topology.status === 'lost' && !topology.snapshots}
    <p class="notice error"><strong>Cannot reach the Radial server.</strong> Trying again…</p>
  {:else if topology.status === 'lost'}
    <p class="notice error">
      <strong>The connection to the Radial server is lost.</strong> What you see may be out of date. Reconnecting…
    </p>
  {:else if !nodes.size}
    <p class="muted">There are no resources here that you may see.</p>
  {/if}
  {#each topology.warnings as warning, i (i)}<p class="notice">{warning}</p>{/each}
</div>
{#if nodes.size}
  <Graph {nodes} {selected} onselect={select} />
{/if}
