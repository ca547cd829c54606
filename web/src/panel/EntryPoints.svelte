<!-- @component Lists the Ingresses, routes and load balancers that lead to a node, with their addresses. -->
<script lang="ts">
  import type { EntryPoint } from '../api/types.gen.ts';
  import { isLink } from '../application/endpoints.ts';

  let { entryPoints }: { entryPoints: EntryPoint[] } = $props();
</script>

<section aria-label="Entry points">
  <h3>Entry points</h3>
  <ul class="entries">
    {#each entryPoints as { kind, name, addresses = [] }, i (i)}
      <li>
        <strong>{name}</strong>
        <small class="muted">{kind}</small>
        {#each addresses as address (address)}
          <div>
            {#if isLink(address)}
              <a href={address} target="_blank" rel="noreferrer">{address}</a>
            {:else}
              <code>{address}</code>
            {/if}
          </div>
        {:else}
          <div class="muted">It names no host, and has no address of its own.</div>
        {/each}
      </li>
    {/each}
  </ul>
</section>
