// How many nodes of one `troupe serve --nodes` divide this machine's cores and memory.

/** The parent sets it for its children. */
export const siblingsVariable = 'TROUPE_SIBLINGS'

export function nodesOnMachine(): number {
  return Number(process.env[siblingsVariable]) || 1
}
