// When a change of a state is stored as a patch.

/** A whole state follows after this many records, so that a reader of a patch never looks further back. */
export const recordsPerChainMost = 1_024

/** No result depends on these sizes. Tests set them so that every state gets patches. */
export const patchPolicy = {
  /** A smaller state is stored whole. */
  stateBytesLeast: 2_048,
  /** A whole state follows once the patches weigh as much as it does, and at least this much. */
  chainBytesLeast: 0,
}
