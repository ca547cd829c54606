<!-- @component The controls of a field and of the fields below it. It shows the problems of those that were edited, and with `checked` of all. -->
<script lang="ts">
  import type { Field } from './field.svelte.ts';
  import FieldInput from './FieldInput.svelte';
  import { display, formatJson } from './json.ts';
  import { describeRules } from './schema.ts';
  import { clip } from './text.ts';
  import './form.css';

  /** Without a label, the field is the whole form. */
  let { field, label = '', checked }: { field: Field; label?: string; checked: boolean } = $props();

  const id = $props.id();
  const title = $derived(clip(label));
  const problem = $derived(checked || field.edited ? field.problem || field.rejection : '');
  const hint = $derived(
    [
      field.kind === 'json' && 'JSON',
      field.sensitive && 'sensitive',
      describeRules(field.schema, field.sensitive),
      field.note,
    ]
      .filter(Boolean)
      .join(' · '),
  );
  const fallback = $derived(
    clip(typeof field.schema.default === 'string' ? field.schema.default : formatJson(field.schema.default)),
  );
  const control = $derived({
    id,
    disabled: field.locked && !field.text,
    placeholder: field.sensitive || field.schema.default === undefined ? undefined : fallback,
    'aria-required': field.required,
    'aria-invalid': Boolean(problem),
    'aria-describedby': `${id}-help`,
  });

  /** A password field drops line breaks, which belong to values such as certificates. */
  function pasteLines(event: ClipboardEvent) {
    const text = event.clipboardData?.getData('text') ?? '';
    if (!text.trim().includes('\n')) return;
    event.preventDefault();
    field.text = text;
    event.target!.dispatchEvent(new Event('change', { bubbles: true }));
  }
</script>

{#snippet help()}
  <div id="{id}-help" class="help">
    {#if problem}<strong class="bad">{problem}</strong>{/if}
    {#if label}
      <span>{clip(field.schema.description ?? field.schema.title, 1000)}</span>
      <span>{clip(hint, 300)}</span>
    {/if}
  </div>
{/snippet}

{#snippet members()}
  {#each field.properties ?? [] as property (property)}
    <FieldInput field={property} label={property.name} {checked} />
  {/each}
  {#each field.entries as entry, i (entry)}
    {const name = $derived(`${title || 'property'} ${i + 1}`)}
    <div class="entry">
      {#if field.kind === 'object'}
        <label class="field"><span>Key of {name}</span><input autocomplete="off" bind:value={entry.key} /></label>
      {/if}
      <FieldInput field={entry} label={name} {checked} />
      <button type="button" aria-label="Remove {name}" onclick={() => field.removeEntry(entry)}>Remove</button>
    </div>
  {/each}
  {#if field.acceptsEntries || (label && (!field.properties || !field.required))}
    <div class="row">
      {#if field.acceptsEntries && (field.properties || !field.schema.properties)}
        <button type="button" onclick={() => field.addEntry()}>{label ? `Add to ${title}` : 'Add a property'}</button>
      {:else if !field.properties}
        <button type="button" onclick={() => field.open()}>Set {title}</button>
      {/if}
      {#if field.properties && !field.required}
        <button type="button" onclick={() => field.close()}>Leave out {title}</button>
      {/if}
    </div>
  {/if}
{/snippet}

{#if !label}
  {@render members()}
  {#if problem}{@render help()}{/if}
{:else if field.kind === 'object' || field.kind === 'array'}
  <fieldset class={{ invalid: problem }} aria-describedby="{id}-help">
    <legend class={{ required: field.required }}>{title}</legend>
    {@render help()}
    {@render members()}
  </fieldset>
{:else}
  <div class="field">
    <label for={id} class={{ required: field.required }}>{title}</label>
    {#if field.sensitive}
      <input {...control} type="password" autocomplete="new-password" onpaste={pasteLines} bind:value={field.text} />
    {:else if field.kind === 'choice'}
      <select {...control} bind:value={field.text}>
        <option value="">{field.schema.default === undefined ? 'Not set' : `Default (${fallback})`}</option>
        {#each field.choices as choice, i (i)}<option value={formatJson(choice)}>{clip(display(choice))}</option>{/each}
      </select>
    {:else if field.kind === 'string' || field.kind === 'json'}
      <textarea {...control} class={field.kind} rows="1" spellcheck="false" bind:value={field.text}></textarea>
    {:else}
      <input {...control} autocomplete="off" bind:value={field.text} />
    {/if}
    {@render help()}
  </div>
{/if}
