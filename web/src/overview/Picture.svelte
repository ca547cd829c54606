<!-- @component The graph, with its selection and its open folds in the address. -->
<script lang="ts" module>
  /** Loads the graph's code, which is half of the dashboard's and which the first page does not need. */
  export const loadGraph = () => import('../graph/Graph.svelte');
</script>

<script lang="ts">
  import { address } from '../shell/address.svelte.ts';
  import type { Nodes } from './filter.ts';
  import { select, selection } from './selection.ts';

  /** This separates the unfolded groups in the address, because their keys can contain any printable character. */
  const SEPARATOR = '\n';

  let { nodes, revealed, subject }: { nodes: Nodes; revealed?: string[]; subject?: string } = $props();
  // The string in between prevents a new layout when another parameter of the address changes.
  const unfoldedText = $derived(address.get('unfolded'));
  const unfolded = $derived(unfoldedText.split(SEPARATOR).filter(Boolean));
</script>

{#await loadGraph()}
  <p class="page muted" role="status">Loading…</p>
{:then { default: Graph }}
  <Graph
    {nodes}
    {revealed}
    {subject}
    selected={selection()}
    onselect={select}
    {unfolded}
    onunfold={(keys) => address.update({ unfolded: keys.join(SEPARATOR) })}
  />
{:catch}
  <div class="page">
    <p class="notice error" role="alert">
      The picture cannot be loaded. The server may have been upgraded.
      <button type="button" onclick={() => location.reload()}>Reload the page</button>
    </p>
  </div>
{/await}
