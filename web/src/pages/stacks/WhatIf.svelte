<!-- @component Previews an update of a stack, and applies exactly the request that was previewed. -->
<script lang="ts">
  import { onDestroy } from 'svelte';
  import { ApiError } from '../../api/client.ts';
  import type { StackChange, StackWhatIfResult } from '../../api/types.gen.ts';
  import Action from '../../components/Action.svelte';
  import Command from '../../components/Command.svelte';
  import Failure from '../../components/Failure.svelte';
  import { validate, type Field } from '../../forms/field.svelte.ts';
  import FieldInput from '../../forms/FieldInput.svelte';
  import { exactJson, formatJson, type JsonObject } from '../../forms/json.ts';
  import { api } from '../../shell/session.svelte.ts';
  import AtStake from '../recovery/AtStake.svelte';
  import Difference from './Difference.svelte';
  import { summarize } from './difference.ts';
  import { endangered, losesData } from './effects.ts';
  import { isBusy, STACK_VERSION, updateBody, type StoredStack } from './stacks.ts';
  import { parametersForm, parseTemplate, readText } from './template.ts';

  let { stack }: { stack: StoredStack } = $props();

  const uid = $props.id();
  let form: HTMLFormElement | undefined = $state();
  let pasting = $state(false);
  let pasted = $state('');
  let template: { origin: string; text: string; fields: Field } | undefined = $state.raw();
  let result: { inputs: string; etag: string; body: unknown; changes: StackChange[] } | undefined = $state.raw();
  let error: Error | undefined = $state.raw();
  let progress = $state('');
  let checked = $state(false);
  let running: AbortController | undefined;

  const values = $derived((template?.fields.value() ?? {}) as JsonObject);
  const inputs = $derived(formatJson(values) + template?.fields.all().some((field) => field.problem));
  const preview = $derived(result?.inputs === inputs ? result : undefined);
  const unavailable = $derived(
    isBusy(stack)
      ? 'An operation of the stack is running.'
      : preview?.etag !== stack.etag
        ? 'The stack has changed since this preview. Preview the changes again.'
        : undefined,
  );

  onDestroy(() => running?.abort());

  /** Runs one step, and drops the result of an earlier one that is still running. */
  async function step<T>(label: string, run: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    running?.abort();
    const { signal } = (running = new AbortController());
    [result, error, progress] = [undefined, undefined, label];
    try {
      const outcome = await run(signal);
      if (!signal.aborted) return outcome;
    } catch (failure) {
      if (!signal.aborted) error = failure as Error;
    } finally {
      if (!signal.aborted) progress = '';
    }
  }

  async function load(origin: string, read: (signal: AbortSignal) => Promise<JsonObject>) {
    [template, checked] = [undefined, false];
    const loaded = await step('Reading the template…', async (signal) => {
      const parsed = await read(signal);
      return { origin, text: formatJson(parsed, ' '), fields: parametersForm(parsed, stack.properties.parameters) };
    });
    if (loaded) [template, pasting, pasted] = [loaded, false, ''];
  }

  async function readStored(signal: AbortSignal) {
    const response = await api.send(`${stack.id}/exportTemplate`, {
      method: 'POST',
      apiVersion: STACK_VERSION,
      signal,
    });
    return (await exactJson<{ template: JsonObject }>(response)).template;
  }

  function chooseFile({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
    const file = input.files?.[0];
    if (file) void load(file.name, async () => parseTemplate(await readText(file)));
    // The same file can then be chosen again after it was edited.
    input.value = '';
  }

  async function whatIf(event: Event) {
    event.preventDefault();
    checked = true;
    if (!validate(form!, template!.fields)) return;
    const request = { inputs, etag: stack.etag, body: updateBody(stack, template!.text, values) };
    const response = await step('Computing the changes…', async (signal) => {
      const options = { method: 'POST', apiVersion: STACK_VERSION, body: request.body, signal };
      return exactJson<StackWhatIfResult>(await api.send(`${stack.id}/whatIf`, options));
    });
    if (response) result = { ...request, changes: response.properties.changes.resourceChanges };
  }

  async function apply() {
    const { body, etag } = preview!;
    try {
      await api.send(stack.id, { method: 'PUT', apiVersion: STACK_VERSION, headers: { 'If-Match': etag }, body });
    } catch (failure) {
      if (!(failure instanceof ApiError && failure.status === 412)) throw failure;
      throw new Error('The stack has changed since this preview. Preview the changes again.', { cause: failure });
    }
    template?.fields.clearSecrets();
    [template, result, progress] = [undefined, undefined, 'The update has started. Its log is below.'];
  }
</script>

<div class="card form">
  <div class="row">
    <button type="button" onclick={() => load('the stored template', readStored)}>Use the stored template</button>
    <button type="button" aria-expanded={pasting} onclick={() => (pasting = !pasting)}>Paste a template</button>
    <button type="button" onclick={() => document.getElementById(uid)!.click()}>Choose a file</button>
    <input id={uid} type="file" hidden onchange={chooseFile} />
  </div>
  <div>
    <span class="muted">A template is ARM JSON. For Bicep, choose the file that this command writes:</span>
    <Command text="radial bicep build FILE" />
  </div>
  {#if pasting}
    <div class="field">
      <label for="{uid}-text">Template</label>
      <textarea id="{uid}-text" class="json" spellcheck="false" bind:value={pasted}></textarea>
    </div>
    <div>
      <button type="button" onclick={() => load('the pasted template', async () => parseTemplate(pasted))}>
        Use this template
      </button>
    </div>
  {/if}
  {#if template}
    <form class="form" aria-label="Parameters" bind:this={form} onsubmit={whatIf}>
      <strong>
        {template.fields.properties!.length
          ? `Parameters of ${template.origin}`
          : `There are no parameters in ${template.origin}.`}
      </strong>
      <FieldInput field={template.fields} {checked} />
      <div><button class="primary">Preview changes</button></div>
    </form>
  {/if}
</div>
<p class="muted" role="status">{progress}</p>
{#if error}<Failure {error} />{/if}
{#if preview}
  <Difference changes={preview.changes} />
  <Action
    label="Apply"
    question="Apply these changes to {stack.name}?"
    id={stack.id}
    verb="write"
    {unavailable}
    run={apply}
  >
    <p>{summarize(preview?.changes ?? [])}.</p>
    <AtStake ids={endangered(preview?.changes ?? [])} />
    {#if losesData(preview?.changes ?? [])}<p class="notice error">
        Objects are deleted or replaced, with their data.
      </p>{/if}
    <p>The stack's deny settings, action on unmanage, description and tags remain as they are.</p>
    {#if stack.properties.templateLink}<p>The previewed template replaces the stack's link to a template.</p>{/if}
  </Action>
{/if}
