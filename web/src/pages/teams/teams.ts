import { PLANE, type Client } from '../../api/client.ts';
import type { TeamProperties } from '../../api/types.gen.ts';
import { sortedBy } from '../catalog/ids.ts';

export const TEAMS = `${PLANE}/providers/System.Authorization/teams`;
export const TEAM_ID = /\/System\.Authorization\/teams\/[^/]+$/i;

/** A team has one such record for each of its namespaces. */
export interface Team {
  id: string;
  name: string;
  properties: TeamProperties;
}

export async function readTeams(api: Client, signal: AbortSignal): Promise<Team[]> {
  return sortedBy(await api.list<Team>(TEAMS, { signal }), (team) => `${team.name} ${team.properties.environmentId}`);
}

export function namespacesOf({ properties: { namespace, namespacePrefix } }: Team): string {
  return namespace ?? `${namespacePrefix}*`;
}
