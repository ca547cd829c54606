<!-- @component Lists the image of each container, and the earlier ones that pods still run. -->
<script lang="ts">
  import type { ContainerImage } from '../api/types.gen.ts';

  let { images }: { images: ContainerImage[] } = $props();
</script>

<section aria-label="Images">
  <h3>Images</h3>
  <dl>
    {#each images as { container, image, earlier = [] }, i (i)}
      <dt>{container}</dt>
      <dd>
        <code>{image}</code>
        {#each earlier as other (other)}<div class="busy">Some pods still have <code>{other}</code></div>{/each}
      </dd>
    {/each}
  </dl>
</section>

<style>
  dl {
    grid-template-columns: fit-content(35%) minmax(0, 1fr);
  }
</style>
