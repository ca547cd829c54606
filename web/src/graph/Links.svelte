<!-- @component The links between boxes. They follow the routes of the layout, and need neither end to be rendered. -->
<script lang="ts">
  import { clipMiddle } from '../forms/text.ts';
  import { labelWidth, type PlacedLink } from './layout.ts';
  import { getScene } from './scene.ts';

  let { links }: { links: PlacedLink[] } = $props();
  const scene = getScene();
  const id = $props.id();
  /** Links share their first and last stretches, so those that matter are drawn last. */
  const TONES = ['unrelated', 'plain', 'possible', 'affected', 'needed'];
  const toneOf = (link: PlacedLink) =>
    scene.impact.relationOfLink(link) ?? (scene.impact.origin ? 'unrelated' : 'plain');
  const ordered = $derived(TONES.flatMap((tone) => links.filter((link) => toneOf(link) === tone)));
</script>

<svg class="graph-links" aria-hidden="true">
  {#each TONES as tone (tone)}
    <marker id="{id}-{tone}" class={tone} orient="auto-start-reverse" markerUnits="userSpaceOnUse">
      <path d="M0 0l-8 -4v8z" />
    </marker>
  {/each}
  {#each ordered as link (link)}
    {const arrow = $derived(`url(#${id}-${toneOf(link)})`)}
    <path
      class={[toneOf(link), link.evidence]}
      d={link.path}
      marker-start={link.mutual ? arrow : undefined}
      marker-end={arrow}
    />
  {/each}
</svg>
{#each links.filter(({ label }) => label) as link (link)}
  <span
    class={['graph-label', toneOf(link)]}
    style:left="{link.labelAt.x}px"
    style:top="{link.labelAt.y}px"
    style:max-width="{labelWidth(link.label) + 24}px"
  >
    {clipMiddle(link.label)}
  </span>
{/each}
