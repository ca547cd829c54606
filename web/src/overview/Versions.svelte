<!-- @component Names the workloads of an application, each with the version that it runs. -->
<script lang="ts">
  import { clip, clipMiddle } from '../forms/text.ts';
  import { imagesOf, mainImageOf, versionOf } from '../graph/versions.ts';
  import { runnersOf, type Application } from './applications.ts';

  interface Props {
    application: Application;
    /** The same application in other environments. A version that differs from one of theirs is emphasized. */
    others?: Application[];
    limit?: number;
  }
  let { application, others = [], limit = 6 }: Props = $props();
  const runners = $derived(runnersOf(application));
  const peers = $derived(others.flatMap(runnersOf).filter(({ images }) => images));
</script>

{#if runners.length}
  <ul aria-label="Versions">
    {#each runners.slice(0, limit) as node (node.id)}
      {const main = $derived(mainImageOf(node))}
      {const differs = $derived(
        peers.some((peer) => peer.name === node.name && mainImageOf(peer)?.image !== main?.image),
      )}
      <li title={clip(imagesOf(node).join('\n'), 1000)}>
        {clipMiddle(node.name, 63)}
        <!-- Another container is shown only while its image changes. -->
        {#each node.images?.filter((image) => image === main || image.earlier) ?? [] as image, i (i)}
          <code class={{ busy: image.earlier, differs }}>{clipMiddle(versionOf(image, node.name), 60)}</code>
        {/each}
      </li>
    {/each}
    {#if runners.length > limit}<li class="muted">and {runners.length - limit} more</li>{/if}
  </ul>
{/if}

<style>
  ul {
    display: flex;
    flex-wrap: wrap;
    gap: 0 16px;
    margin: 0;
    padding: 0;
    font-size: 13px;
    line-height: 24px;
    list-style: none;
  }
  li {
    overflow-wrap: anywhere;
  }
  code {
    padding: 1px 6px;
    background: var(--raised);
    border-radius: 4px;
  }
  .differs {
    font-weight: 700;
    box-shadow: inset 0 0 0 1px var(--control);
  }
  code + code {
    margin-left: 4px;
  }
</style>
