// Reads the compatibility that the operator has chosen for this process.
import { behaviourOf, newestCompatibility, unpinnedCompatibility } from '../../runtime/compatibility.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Behaviour, Compatibility } from '../../runtime/compatibility.ts'

/** The values that programs written for Troupe 0.8.0 pass. They have no effect. */
const accepted: readonly unknown[] = ['0.7', '0.8']

/**
 * Refuses a program that asks for the behaviour of an earlier release, by an option or by `TROUPE_COMPATIBILITY`.
 * @throws {Fault} `argument-invalid`
 */
export function checkCompatibility(option?: unknown): void {
  const variable = process.env['TROUPE_COMPATIBILITY']?.trim()
  for (const value of [option, variable]) {
    if (value === undefined || value === '' || accepted.includes(value)) continue
    const shown = escapeText(JSON.stringify(value), 40)
    throw new Fault(
      'argument-invalid',
      `The compatibility ${shown} is not supported: Troupe has one behaviour`,
      {
        hint: 'Read the steps in docs/operations/upgrade-troupe.md, then remove the option, flag or key "compatibility" and the variable TROUPE_COMPATIBILITY.',
      },
    )
  }
}

export function chosenCompatibility(option: string | undefined): Compatibility | undefined {
  checkCompatibility(option)
  return '0.8'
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
