<!-- @component The logs and the YAML of a node's Kubernetes objects. The log is open at once if the node is not ready. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { keyOf } from '../api/client.ts';
  import { DRIFTED } from '../api/marks.ts';
  import type { TopologyNode } from '../api/types.gen.ts';
  import Failure from '../components/Failure.svelte';
  import Logs from '../inspect/Logs.svelte';
  import { objectsOf } from '../inspect/objects.ts';
  import Yaml from '../inspect/Yaml.svelte';
  import { reachable } from '../overview/filter.ts';
  import { graph } from '../overview/graph.svelte.ts';

  let { node }: { node: TopologyNode } = $props();

  const key = $derived(keyOf(node.id));
  const resource = $derived(node.resource);
  const list = objectsOf(
    () => resource,
    () => reachable(graph.nodes, [key]),
  );
  const whole = $derived(keyOf(resource) === key || node.layer === 'recipe');
  const objects = $derived(
    list.value?.objects.filter(({ id, pod }) => whole || keyOf(id) === key || keyOf(pod?.workload) === key) ?? [],
  );
  const open = $state({ log: untrack(() => !['Ready', DRIFTED].includes(node.health)), yaml: false });
</script>

{#if list.error}<Failure error={list.error} retry={list.reload} />{/if}
{#if objects.some(({ pod }) => pod)}
  <details bind:open={open.log}>
    <summary>Log</summary>
    {#if open.log}<Logs {objects} onchange={list.reload} />{/if}
  </details>
{/if}
{#if objects.length}
  <details bind:open={open.yaml}>
    <summary>YAML</summary>
    {#if open.yaml}<Yaml {objects} />{/if}
  </details>
{/if}

<style>
  details {
    margin-top: 12px;
  }
  summary {
    margin-bottom: 4px;
    font-weight: 600;
    line-height: 24px;
    cursor: pointer;
  }
</style>
