import { ApiError, PLANE, type Client } from '../../api/client.ts';
import type { Project as WireProject, Service as WireService } from '../../api/types.gen.ts';

export const SERVICE_RESOURCES = /\/providers\/Radial\.Services\//i;

interface Part {
  phase?: string;
  detail?: string;
}

export interface Bucket extends Part {
  bucket?: string;
  endpoint?: string;
  region?: string;
}

/** A service with the operator's status, which is declared in package api/ankka/v1alpha1. */
export interface Service extends WireService {
  status?: {
    generation?: number;
    lifecycle?: string;
    detail?: string;
    readyInstances?: number;
    desiredInstances?: number;
    objectStorage?: Bucket;
    storageCredential?: Part & {
      secretName?: string;
      generation?: number;
      requestedGeneration?: number;
      reportedAt?: string;
    };
  };
}

export interface Project extends WireProject {
  status?: { lifecycle?: string; detail?: string; backups?: Bucket & { credentialGeneration?: number } };
}

/** Returns the projects and the services that the user may see, or undefined if the feature is disabled. */
export async function readServices(api: Client, signal: AbortSignal) {
  const ifFound = (error: unknown) => {
    if (!(error instanceof ApiError && error.status === 404)) throw error;
    return undefined;
  };
  const projects = await api.list<Project>('/projects', { signal }).catch(ifFound);
  if (!projects) return undefined;
  // The server limits the lists that one caller has in progress.
  const services: Service[] = [];
  for (let i = 0; i < projects.length; i += 4) {
    const lists = projects
      .slice(i, i + 4)
      .map(({ id }) => api.list<Service>(`/services/${id}`, { signal }).catch(ifFound));
    services.push(...(await Promise.all(lists)).flatMap((list) => list ?? []));
  }
  return { projects, services };
}

/** Returns the status of a service or a project. A write that has not reached the cluster takes precedence. */
export function statusOf(subject: Service | Project): { value: string; detail?: string } {
  const { state, error, status } = subject;
  if (state !== 'Succeeded') return { value: state, detail: error };
  if (!status?.lifecycle) return { value: 'Pending', detail: 'The operator has not reported yet.' };
  const outdated = 'generation' in subject && (subject.status?.generation ?? 0) < subject.generation;
  return {
    value: outdated && status.lifecycle !== 'NotDeployed' ? 'UpdateInProgress' : status.lifecycle,
    detail: status.detail,
  };
}

export function instancesOf({ status }: Service): string {
  return `${status?.readyInstances ?? 0} of ${status?.desiredInstances ?? 0} ready`;
}

export function resourceIdOf({ project, name }: Service): string {
  return `${PLANE}/resourceGroups/ankka-${project}/providers/Radial.Services/services/${name}`;
}
