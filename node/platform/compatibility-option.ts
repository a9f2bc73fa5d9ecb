// Reads the compatibility that the operator has chosen for this process.
import {
  behaviourOf,
  canonicalCompatibility,
  isCompatibility,
  newestCompatibility,
  unpinnedCompatibility,
} from '../../runtime/compatibility.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Behaviour, Compatibility } from '../../runtime/compatibility.ts'

/**
 * The option, or else `TROUPE_COMPATIBILITY`. Undefined leaves the choice to the stored data.
 * @throws {Fault} `argument-invalid`
 */
export function chosenCompatibility(option: string | undefined): Compatibility | undefined {
  const value = option ?? process.env['TROUPE_COMPATIBILITY']?.trim() ?? ''
  if (value === '') return undefined
  if (isCompatibility(value)) return canonicalCompatibility(value)
  const shown = escapeText(JSON.stringify(value), 40)
  throw new Fault('argument-invalid', `Cannot start a node: the compatibility ${shown} is unknown`, {
    hint: 'Set compatibility or TROUPE_COMPATIBILITY to the string "0.2", "0.3", "0.4", "0.5", "0.6", "0.7" or "0.8".',
  })
}

/**
 * The defaults for a library that runs without a node: those of `compatibility`, or else of `TROUPE_COMPATIBILITY`.
 * @throws {Fault} `argument-invalid`
 */
export function standaloneBehaviour(compatibility?: Compatibility): Behaviour {
  return behaviourOf({ compatibility: () => chosenCompatibility(compatibility) ?? unpinnedCompatibility() })
}

/** For a node whose data may already exist. */
export const unpinned: { readonly message: string; readonly hint: string } = {
  message: 'The compatibility is not pinned, so the defaults of Troupe 0.4.0 apply',
  hint: `Read docs/reference/compatibility.md, then pass --compatibility ${newestCompatibility}, or set it in defineApp.`,
}
