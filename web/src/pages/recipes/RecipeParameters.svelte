<!-- @component Lists the parameters that a recipe's template declares, with the values that are registered for them. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { query } from '../../api/query.svelte.ts';
  import Failure from '../../components/Failure.svelte';
  import Value from '../../components/Value.svelte';
  import { display, entryOf, type JsonObject } from '../../forms/json.ts';
  import { parametersSchema } from '../../forms/parameters.ts';
  import { describeRules, SENSITIVE } from '../../forms/schema.ts';
  import { clip } from '../../forms/text.ts';
  import { api } from '../../shell/session.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { readParameters, type Recipe } from './recipes.ts';

  let { recipe }: { recipe: Recipe } = $props();

  // The server fetches the template for each request, so only another template causes another request.
  const declared = query(
    (signal) => {
      const current = untrack(() => recipe);
      const [environment] = current.environments;
      return environment ? readParameters(api, current, environment, signal) : Promise.resolve<JsonObject>({});
    },
    () => `${recipe.templatePath} ${recipe.templateVersion} ${recipe.environments.length > 0}`,
  );
  const rows = $derived.by(() => {
    const properties = parametersSchema(declared.value).properties!;
    const undeclared = Object.keys(recipe.parameters ?? {}).filter((name) => !entryOf(properties, name));
    return [...Object.keys(properties), ...undeclared].map((name) => {
      const schema = Object.hasOwn(properties, name) ? properties[name]! : {};
      const settings = [
        { where: '', value: entryOf(recipe.parameters, name) },
        ...recipe.overrides.map(({ environment, parameters }) => ({
          where: `in ${environment}`,
          value: entryOf(parameters, name),
        })),
      ];
      return { name, schema, settings: settings.filter(({ value }) => value !== undefined) };
    });
  });
</script>

{#if declared.error}
  <Failure error={declared.error} retry={declared.reload} />
{:else if !recipe.environments.length}
  <p class="muted">The template's declarations are shown once an environment uses the pack.</p>
{/if}
{#if declared.value || declared.error}
  <Table label="Parameters" columns={['Name', 'Type', 'Registered value']} {rows} empty="No parameters are known.">
    {#snippet children({ name, schema, settings })}
      {const secure = $derived(Boolean(schema[SENSITIVE]))}
      <td><code>{clip(name)}</code><small>{clip(schema.description, 1000)}</small></td>
      <td>
        {clip(String(entryOf(entryOf(declared.value, name), 'type') ?? ''))}
        {#if schema.enum}<small>{clip('one of ' + schema.enum.map(display).join(', '))}</small>{/if}
        <small>{clip(describeRules(schema, secure))}</small>
      </td>
      <td>
        {#each settings as { where, value }, i (i)}
          {#if secure || value === null}Set, and hidden because it is secure{:else}<Value value={display(value)} />{/if}
          <small>{where}</small>
        {:else}
          <span class="muted">Not set</span>
        {/each}
      </td>
    {/snippet}
  </Table>
{:else}
  <p class="muted" role="status">Reading the template…</p>
{/if}
