<!-- @component The panel beside the picture. It shows one node for its whole life, and takes the focus when it opens. -->
<script lang="ts">
  import { nameOf } from '../api/client.ts';
  import type { TopologyNode } from '../api/types.gen.ts';
  import Health from '../components/Health.svelte';
  import { hasFailedPart } from '../graph/parts.ts';
  import { graph } from '../overview/graph.svelte.ts';
  import Marks from '../overview/Marks.svelte';
  import { kindOf } from '../overview/rows.ts';
  import Tally from '../overview/Tally.svelte';
  import { address } from '../shell/address.svelte.ts';
  import Details from './Details.svelte';
  import Outline from './Outline.svelte';

  let { key, onclose }: { key: string; onclose: () => void } = $props();

  const node = $derived(graph.nodes.get(key));
  let last: TopologyNode | undefined = $state.raw();
  const shown = $derived(node ?? last);
  let warned = $state(false);

  $effect(() => {
    // A workload or a Recipe gets another id when the control plane registers it. Its old id then names an object.
    if (last?.owner && node?.layer !== last.layer) {
      const identity = (n: TopologyNode) => [n.layer, n.cluster, n.namespace, n.owner].join();
      const wanted = identity(last);
      const successor = [...graph.nodes.values()].find((n) => identity(n) === wanted);
      if (successor) address.update({ node: successor.id }, true);
    }
    if (node) last = node;
  });
</script>

<aside aria-label="Details" tabindex="-1" {@attach (panel) => panel.focus({ preventScroll: true })}>
  <header>
    <div>
      <h2>{shown?.name ?? nameOf(key)}</h2>
      <div class="muted">{shown && kindOf(shown)}</div>
      <div role="status">
        {#if node?.layer === 'environment'}
          <Tally applications={graph.applicationsIn(key)} />
        {:else if node}
          {#if warned && node.health === 'Ready'}
            <Health value="Degraded" label="Ready, with a warning" />
          {:else if hasFailedPart(node, graph.nodes)}
            <Health value="Failed" />
          {:else}
            <Health value={node.health} plain={node.stopped} />
          {/if}
          <small class="muted">{node.detail}</small>
          <Marks {node} />
        {:else if last}
          <p class="notice">{last.name} has been deleted.</p>
        {:else}
          <p class="notice">This node does not exist, or your roles do not allow you to read it.</p>
        {/if}
      </div>
    </div>
    <button type="button" aria-label="Close the details" onclick={onclose}>✕</button>
  </header>
  {#if node && shown?.outline}
    <Outline node={shown} />
  {:else if node && shown}
    <Details node={shown} onexplained={(ready) => (warned = !ready)} />
  {/if}
</aside>

<style>
  aside {
    position: relative;
    flex: none;
    width: clamp(380px, 33vw, 560px);
    padding: 0 16px 24px;
    overflow: auto;
    overflow-wrap: anywhere;
    scroll-padding-top: 100px;
    background: var(--surface);
    border-left: 1px solid var(--border);
    outline: none;
  }
  header {
    position: sticky;
    top: 0;
    z-index: 1;
    display: flex;
    gap: 8px;
    align-items: start;
    padding: 12px 0 8px;
    background: var(--surface);
    border-bottom: 1px solid var(--border);
  }
  header > div {
    flex: 1;
  }
  h2 {
    margin: 0;
    font-size: 18px;
  }
  aside :global(section) {
    outline: none;
  }
  aside :global(section > p) {
    margin: 4px 0;
  }
  @media (width < 900px) {
    aside {
      position: absolute;
      inset: 0;
      width: auto;
      border: 0;
    }
  }
</style>
