<!-- @component Shows how a stack's last operation ended, and what is wrong with its resources now. -->
<script lang="ts">
  import { keyOf } from '../../api/client.ts';
  import { DRIFTED } from '../../api/marks.ts';
  import type { Stack } from '../../api/types.gen.ts';
  import Health from '../../components/Health.svelte';
  import { healths } from '../../graph/health.ts';
  import { isContainer } from '../../graph/layers.ts';
  import Marks from '../../overview/Marks.svelte';
  import { topology } from '../../shell/session.svelte.ts';
  import { sameId } from '../catalog/ids.ts';
  import { describeResource, isBusy } from './stacks.ts';

  let { stack }: { stack: Stack } = $props();
  const label = $derived(stack.properties.provisioningState.replace(/^./, (first) => first.toUpperCase()));
  // An application or an environment would count its members again, and those of other stacks.
  const troubled = $derived(
    Map.groupBy(
      stack.properties.resources
        .flatMap((resource) => topology.nodes.get(keyOf(describeResource(resource).node)) ?? [])
        .filter(({ health, layer }) => health !== 'Ready' && !isContainer(layer)),
      ({ health }) => health,
    ),
  );
  const drift = $derived(topology.marks.drift.find(({ id }) => sameId(id, stack.id))?.summary);
  const plans = $derived(topology.marks.plans.flatMap(({ name, target }) => (sameId(target, stack.id) ? name : [])));
</script>

<span class="row">
  <Health value={isBusy(stack) ? 'Progressing' : label} {label} plain={Boolean(troubled.size || drift)} />
  {#each healths.filter((health) => troubled.has(health)).reverse() as health (health)}
    <Health value={health} label="{troubled.get(health)!.length} {health.toLowerCase()}" />
  {/each}
  <Marks node={{ id: stack.id, health: troubled.has(DRIFTED) ? DRIFTED : '', drift, plans }} />
</span>

<style>
  span {
    display: inline-flex;
  }
</style>
