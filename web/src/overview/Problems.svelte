<!-- @component Shows one line for each problem of an application. A line leads to the cause and the log. -->
<script lang="ts">
  import { toneOf } from '../components/Health.svelte';
  import Icon from '../components/Icon.svelte';
  import Name from '../components/Name.svelte';
  import { clip, clipMiddle } from '../forms/text.ts';
  import type { Problem } from './applications.ts';

  let { problems, link }: { problems: Problem[]; link: (id: string) => string } = $props();
  let limit = $state(3);

  /** Shortens the long names in a reason, which would push its point out of the line. */
  function brief(reason: string): string {
    return clip(reason, 600).replace(/[a-z\d-]{29,}/g, (name) => clipMiddle(name, 22));
  }
</script>

{#if problems.length}
  <ul aria-label="Problems">
    {#each problems.slice(0, limit) as { id, name, part, health, reason } (id + health)}
      <li>
        <a href={link(id)} title="{clip(name)}: {clip(reason, 600)}">
          <span class={toneOf(health)}>
            <Icon name={toneOf(health)} /><span class="visually-hidden">{health}</span>
          </span>
          <strong><Name text={clip(name)} /></strong>
          <span class="muted separator" aria-hidden="true">{part ? '›' : '–'}</span>
          <span class="reason">{brief(part ? `${part}: ${reason}` : reason)}</span>
        </a>
      </li>
    {/each}
  </ul>
  {#if problems.length > limit}
    <button type="button" class="link" onclick={() => (limit *= 8)}>Show more ({problems.length - limit} left)</button>
  {/if}
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    font-size: 13px;
    list-style: none;
  }
  a {
    position: relative;
    display: flex;
    gap: 6px;
    align-items: center;
    min-height: 24px;
    color: inherit;
    text-decoration: none;
    white-space: nowrap;
  }
  a:hover .reason {
    color: var(--accent);
    text-decoration: underline;
  }
  strong {
    flex: none;
    max-width: min(40%, 220px);
    font-weight: 600;
  }
  .reason {
    overflow: hidden;
    color: var(--muted);
    text-overflow: ellipsis;
  }
  /* A narrow line would end before its point, so the reason gets lines of its own. */
  @media (width < 700px) {
    a {
      flex-wrap: wrap;
      row-gap: 0;
    }
    strong {
      max-width: 85%;
    }
    .separator {
      display: none;
    }
    .reason {
      width: 100%;
      line-height: 20px;
      overflow-wrap: anywhere;
      white-space: normal;
    }
  }
</style>
