import { keyOf } from '../api/client.ts';
import type { Cause } from '../api/types.gen.ts';

/** Leaves out the link of a resource if it only leads to that of its own workload or Recipe. */
export function withoutRepeats(chain: Cause[]): Cause[] {
  const isResource = ({ kind }: Cause) => kind.includes('/');
  return chain.filter((cause, i) => {
    const next = chain[i + 1];
    const isSame = cause.id && keyOf(cause.id) === keyOf(next?.id) && cause.name === next!.name;
    return !(isSame && isResource(cause) && !isResource(next!));
  });
}
