<!-- @component A box of the picture: a node, a fold, or the frame of an application or an environment. -->
<script lang="ts">
  import type { Node, NodeProps } from '@xyflow/svelte';
  import Health from '../components/Health.svelte';
  import Icon from '../components/Icon.svelte';
  import { clipMiddle } from '../forms/text.ts';
  import { captionOf } from './caption.ts';
  import type { PlacedBox } from './layout.ts';
  import { getScene } from './scene.ts';
  import { linesOf } from './size.ts';

  const MARKS = { drift: 'has drifted', plan: 'a plan waits' };
  const RELATIONS = {
    needed: 'needed by the selected node',
    affected: 'affected by the selected node',
    possible: 'linked to the selected node by shared settings',
  };

  let { data }: NodeProps<Node<{ box: PlacedBox }>> = $props();
  const scene = getScene();
  const box = $derived(data.box);
  const name = $derived(clipMiddle(box.name));
  const lines = $derived(box.isFrame ? [name] : linesOf(box.name));
  const { kind, health, detail, reason, version, held, marks = [] } = $derived(captionOf(box, scene.nodes));
  const users = $derived(box.users && `used by ${box.users}`);
  const label = $derived(
    [name, kind, health, held && 'held', detail, box.place, version, users, ...marks.map((mark) => MARKS[mark])]
      .filter(Boolean)
      .join(', '),
  );
  const rollsOut = $derived(version?.includes('→'));
  const quiet = $derived(!box.isFrame && (health === 'Ready' || (health === 'Progressing' && rollsOut)));
  // The facts that do not fit are left to the tooltip, so the most telling ones come first.
  const facts = $derived.by(() => {
    if (box.isFrame || box.reference) return [kind, detail];
    if (box.fold?.application) return [kind, version, detail];
    // A card has no space for both versions with the name of their image.
    if (rollsOut) return [version!.replace(/^[^:→]*:(?!.*:)/, ''), detail, kind];
    return quiet ? [kind, version, detail] : [detail, kind, version];
  });
  const relation = $derived(scene.impact.relationOf(box.key));
  const tabindex = $derived(scene.active === box.key ? 0 : -1);
</script>

<div
  class={[
    box.isFrame ? 'graph-frame' : 'graph-card',
    relation,
    {
      folded: box.fold,
      reference: box.reference,
      selected: scene.selected === box.key,
      unrelated: scene.impact.origin && scene.selected !== box.key && !relation,
    },
  ]}
  data-layer={box.layer}
  data-health={health}
>
  <button
    type="button"
    data-box={box.key}
    data-node-id={scene.nodes.has(box.key) ? box.key : undefined}
    data-fold={box.fold && box.key}
    {tabindex}
    aria-pressed={box.fold || box.reference ? undefined : scene.selected === box.key}
    aria-expanded={box.fold && false}
    title={reason ? `${label}\n${reason}` : label}
    onclick={() => scene.activate(box)}
    onfocus={() => scene.focused(box)}
  >
    <span class="graph-title">
      <Icon name={box.layer} />
      <!-- A screen reader and the browser's search meet a name of several lines in one piece. -->
      {#if lines.length > 1}<span class="visually-hidden">{name}</span>{/if}
      <strong aria-hidden={lines.length > 1 || undefined}>{lines.join('\n')}</strong>
    </span>
    <span class="graph-facts">
      {#if health}<Health value={health} {quiet} />{/if}
      {#each marks as mark (mark)}
        <span class={mark}><Icon name={mark} /><span class="visually-hidden">{MARKS[mark]}</span></span>
      {/each}
      {#each facts.filter(Boolean) as fact, i (i)}<span class={{ rollout: quiet && rollsOut && !i }}>
          {`${fact} `}
        </span>{/each}
    </span>
    {#if box.place}<span class="graph-place">{clipMiddle(box.place)}</span>{/if}
    {#if users || held}
      <span class="graph-badges">
        {#if held}<span class="held">Held</span>{/if}
        {#if users}<span>{users}</span>{/if}
      </span>
    {/if}
    {#if relation}<span class="visually-hidden">{RELATIONS[relation]}</span>{/if}
  </button>
  {#if box.parts}
    {const open = $derived(box.parts.state !== 'closed')}
    {const title = $derived(`${open ? 'Hide' : 'Show'} the objects of ${name}`)}
    <button
      type="button"
      class="graph-parts"
      {tabindex}
      {title}
      aria-label={title}
      aria-expanded={open}
      disabled={box.parts.state === 'pinned'}
      onclick={() => scene.toggle(box)}
    >
      <Icon name={open ? 'collapse' : 'expand'} />
    </button>
  {/if}
</div>
