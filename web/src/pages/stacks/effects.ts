import { nameOf } from '../../api/client.ts';
import type { ObjectForecast, ResourceForecast, StackChange } from '../../api/types.gen.ts';
import { undoText } from '../recovery/recovery.ts';

export interface EffectLine {
  action: string;
  /** The class that colours the action. */
  tone: string;
  text: string;
}

const tones = new Map(Object.entries({ Create: 'good', Update: 'busy', Replace: 'bad', Delete: 'bad' }));

function line(action: string, text: string): EffectLine {
  return { action, tone: tones.get(action) ?? 'warn', text };
}

/** Names what an id stands for. It includes the namespace, because an object that moves keeps its name. */
function describe(id: string): string {
  const namespace = /^\/planes\/kubernetes\/[^/]+\/namespaces\/([^/]+)/i.exec(id)?.[1];
  const type = /.*\/providers\/([^/]+\/[^/]+)\//i.exec(id)?.[1];
  return type ? `${namespace ? `${namespace}/` : ''}${nameOf(id)} (${type})` : id;
}

export function effectTitle({ id, effect }: ResourceForecast): string {
  if (!id) return 'For a resource that you may not read';
  return `${effect === 'Delete' ? 'With the deletion of' : 'For'} ${describe(id)}`;
}

/** Lists paths. Several items of one list are named once, because removing a variable shifts all that follow it. */
function listPaths(paths: string[]): string {
  const listOf = (path: string) => path.replace(/\.\d+$/, '');
  const counts = new Map<string, number>();
  for (const list of paths.map(listOf)) counts.set(list, (counts.get(list) ?? 0) + 1);
  const names = paths.map((path) => {
    const count = counts.get(listOf(path))!;
    return count > 1 ? `${count} items of ${listOf(path)}` : path;
  });
  return [...new Set(names)].join(', ');
}

function objectLine({ id, address = '', action, paths, reason, undo }: ObjectForecast): EffectLine {
  const name = id ? describe(id) : address;
  const text = name + (paths?.length ? `: ${listPaths(paths)}` : '') + (reason ? ` (${reason})` : '');
  return line(action, undo ? `${text}; this ${undoText(undo)}` : text);
}

/** Returns a line for each object of an effect, and for the part of the effect that no object shows. */
export function effectLines({
  id,
  effect,
  objects = [],
  outputs,
  withdrawn,
  abandons = [],
  reason,
  dataLoss,
}: ResourceForecast): EffectLine[] {
  const lines = objects.map(objectLine);
  if (outputs?.length) lines.push(line('Update', `the outputs ${outputs.join(', ')}`));
  if (withdrawn?.length) lines.push(line('Delete', `values that workloads receive: ${withdrawn.join(', ')}`));
  for (const summary of abandons) lines.push(line('Replace', `its data: it ${summary}`));
  if (reason) lines.push(line(effect === 'Fail' ? 'Fail' : 'Unknown', reason));
  else if (!id) lines.push(line(dataLoss ? 'Delete' : effect, dataLoss ? 'or replace objects' : 'objects'));
  return lines;
}

/** Reports whether a recipe or a container would delete or replace an object. */
export function losesData(changes: StackChange[]): boolean {
  return changes.some(({ effects }) => effects?.some(({ dataLoss }) => dataLoss));
}

/** Returns the ids of the resources that some changes delete, or whose objects they delete or replace. */
export function endangered(changes: StackChange[]): string[] {
  return changes.flatMap(({ id, changeType, effects = [] }) =>
    [...(changeType === 'delete' ? [{ id }] : []), ...effects.filter(({ dataLoss }) => dataLoss)].flatMap(
      (c) => c.id ?? [],
    ),
  );
}
