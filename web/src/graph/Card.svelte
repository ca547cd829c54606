<!-- @component A box of the picture: a node, a fold, or the frame of an application or an environment. -->
<script lang="ts">
  import type { Node, NodeProps } from '@xyflow/svelte';
  import Health from '../components/Health.svelte';
  import Icon from '../components/Icon.svelte';
  import Name from '../components/Name.svelte';
  import type { PlacedBox } from './layout.ts';
  import { captionOf, getScene } from './scene.ts';

  const MARKS = { drift: 'has drifted', plan: 'a plan waits' };

  let { data }: NodeProps<Node<{ box: PlacedBox }>> = $props();
  const scene = getScene();
  const box = $derived(data.box);
  const {
    name,
    kind,
    health,
    detail,
    place,
    reason,
    version,
    marks = [],
  } = $derived(captionOf(box, scene.nodes, scene.places));
  const label = $derived(
    [name, kind, health, detail, place, version, ...marks.map((mark) => MARKS[mark])].filter(Boolean).join(', '),
  );
</script>

<div
  class={[box.isFrame ? 'graph-frame' : 'graph-card', { folded: box.fold, 'on-path': scene.path.has(box.key) }]}
  data-layer={box.layer}
  data-health={health}
>
  <button
    type="button"
    data-box={box.key}
    data-node-id={scene.nodes.has(box.key) ? box.key : undefined}
    data-fold={box.fold && box.key}
    tabindex={scene.active === box.key ? 0 : -1}
    aria-pressed={box.fold ? undefined : scene.selected === box.key}
    aria-expanded={box.fold && false}
    title={reason ? `${label}\n${reason}` : label}
    onclick={() => scene.activate(box)}
    onfocus={() => scene.focused(box)}
  >
    <!-- This is the order in which a screen reader says them. The styles put the kind and the place first. -->
    <span class="graph-title">
      <strong><Name text={name} /></strong>
      {#if version}<span class="graph-version">{version}</span>{/if}
    </span>
    <span class="graph-kind"><Icon name={box.layer} /> {kind}</span>
    {#if health}<Health value={health} />{/if}
    {#each marks as mark (mark)}
      <span class="graph-mark {mark}"><Icon name={mark} /><span class="visually-hidden">{MARKS[mark]}</span></span>
    {/each}
    <span class="graph-detail">{detail}</span>
    <span class="graph-place">{place}</span>
  </button>
</div>
