import { nameOf, SYSTEM, type Client, type RequestOptions } from '../../api/client.ts';
import type { DriftList, DriftReport } from '../../api/types.gen.ts';
import { groupOf } from '../catalog/ids.ts';

export const DRIFT = `${SYSTEM}/drift`;

/** Reads the reports of everything, or of what an id stands for. With `known`, the server first waits for a change. */
export function readDrift(
  api: Client,
  id: string,
  known: DriftList | undefined,
  o: RequestOptions,
): Promise<DriftList> {
  return api.json<DriftList>(DRIFT, { ...o, query: { id, after: known?.revision } });
}

/** Names the environment of a report, or else its group. */
export function placeOf({ id, environment }: DriftReport): string {
  return environment ? `the environment ${nameOf(environment)}` : `the group ${groupOf(id)}`;
}
