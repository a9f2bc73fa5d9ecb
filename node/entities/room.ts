// Checks the activation limits.

export interface CapacityInput {
  /** Active or activating entities of this type. */
  readonly resident: number
  readonly residentMax: number
  /** The same across all types. */
  readonly nodeResident: number
  readonly nodeResidentMax: number
}

/** `kind-full` requires evicting an entity of the same type, `node-full` one of any type. */
export function checkCapacity(facts: CapacityInput): 'room' | 'kind-full' | 'node-full' {
  if (facts.resident >= facts.residentMax) return 'kind-full'
  return facts.nodeResident >= facts.nodeResidentMax ? 'node-full' : 'room'
}
