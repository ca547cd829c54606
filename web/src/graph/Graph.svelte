<!-- @component The picture of a topology. It fills its parent. -->
<script lang="ts">
  import type { TopologyNode } from '../api/types.gen.ts';
  import Health from '../components/Health.svelte';

  interface Props {
    nodes: ReadonlyMap<string, TopologyNode>;
    selected?: string;
    onselect: (key: string | undefined) => void;
    unfolded?: string[];
    onunfold?: (keys: string[]) => void;
  }
  let { nodes, selected, onselect }: Props = $props();
</script>

<div role="group" aria-label="Graph">
  {#each nodes as [key, node] (key)}
    <button type="button" data-node-id={key} aria-pressed={key === selected} onclick={() => onselect(key)}>
      {node.name}
      <Health value={node.health} />
    </button>
  {/each}
</div>
