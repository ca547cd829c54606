<!-- @component A paged table. With `text`, it has a filter, and the filter and the page number live in the address. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import Command from '../../components/Command.svelte';
  import { address } from '../../shell/address.svelte.ts';

  interface Props {
    label: string;
    columns: string[];
    rows: T[];
    /** The text that replaces a table without rows, and the command that it names, whose help can be copied. */
    empty?: string;
    command?: string;
    /** Returns the texts of a row that the filter searches. At most one table of a view has it. */
    text?: (row: T) => (string | undefined)[];
    /** The cells of a row. */
    children: Snippet<[T]>;
  }
  let { label, columns, rows, empty = 'None.', command, text, children }: Props = $props();

  const PAGE_SIZE = 50;
  let ownPage = $state(1);
  const filter = $derived(text ? address.get('text') : '');
  const matching = $derived.by(() => {
    const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
    if (!words.length) return rows;
    return rows.filter((row) => {
      const all = text!(row).join(' ').toLowerCase();
      return words.every((word) => all.includes(word));
    });
  });
  const pages = $derived(Math.max(1, Math.ceil(matching.length / PAGE_SIZE)));
  const page = $derived(Math.max(1, Math.min(pages, text ? parseInt(address.get('p')) || 1 : ownPage)));

  /** On a narrow screen, the first cell names the row and each other cell shows its column's name. */
  function labelCells(row: HTMLTableRowElement) {
    for (const [i, cell] of [...row.cells].entries()) if (i) cell.dataset.label = columns[i];
  }

  function turn(to: number) {
    if (to < 1 || to > pages) return;
    if (text) address.update({ p: to > 1 ? String(to) : undefined });
    else ownPage = to;
  }
</script>

{#if text && (rows.length || filter)}
  <div class="row tools">
    <input
      type="search"
      aria-label="Filter {label.toLowerCase()}"
      placeholder="Filter {label.toLowerCase()}"
      value={filter}
      oninput={(event) => address.update({ text: event.currentTarget.value, p: undefined }, true)}
    />
    <span class="muted" role="status">
      {filter ? `${matching.length} of ${rows.length}` : `${rows.length} in total`}
    </span>
  </div>
{/if}
{#if matching.length}
  <div class="box">
    <table class="stacked" aria-label={label}>
      <thead>
        <tr>
          {#each columns as column (column)}<th scope="col">{column}</th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each matching.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE) as row, i (i)}
          <tr {@attach labelCells}>{@render children(row)}</tr>
        {/each}
      </tbody>
    </table>
  </div>
{:else}
  <div class="card">
    <span class="muted">{rows.length ? 'Nothing matches the filter.' : empty}</span>
    {#if command && !rows.length}<Command text="{command} --help" />{/if}
  </div>
{/if}
{#if pages > 1}
  <!-- A disabled button would lose the focus on the first and the last page. -->
  <nav class="row end" aria-label="Pagination of {label.toLowerCase()}">
    <button type="button" aria-disabled={page === 1} onclick={() => turn(page - 1)}>Previous</button>
    <span>Page {page} of {pages}</span>
    <button type="button" aria-disabled={page === pages} onclick={() => turn(page + 1)}>Next</button>
  </nav>
{/if}

<style>
  .tools {
    margin-bottom: 8px;
  }
  input {
    width: min(320px, 65%);
  }
  [aria-disabled='true'] {
    cursor: not-allowed;
    opacity: 0.55;
  }
  .box {
    position: relative;
  }
  table :global(td) {
    min-width: 90px;
  }
  @media (width < 700px) {
    table :global(td:empty) {
      display: none;
    }
  }
  @media (width >= 1100px) {
    table :global(td) {
      min-width: 140px;
    }
    table :global(td:first-child) {
      min-width: 280px;
    }
  }
  table :global(small) {
    display: block;
    color: var(--muted);
  }
</style>
