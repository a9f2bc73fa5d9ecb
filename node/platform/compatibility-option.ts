// Checks the setting `compatibility`, which selects nothing: Troupe has one behaviour.
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/fault.ts'

/** The values that programs written for Troupe 0.8.0 pass. They have no effect. */
const accepted: ReadonlySet<unknown> = new Set(['0.7', '0.8'])

/**
 * Refuses a program that asks for the behaviour of an earlier release, by an option or by `TROUPE_COMPATIBILITY`.
 * @throws {Fault} `argument-invalid`
 */
export function checkCompatibility(option?: unknown): void {
  const variable = process.env['TROUPE_COMPATIBILITY']?.trim()
  for (const value of [option, variable]) {
    if (value === undefined || value === '' || accepted.has(value)) continue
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

/** Logged once for data that was last used with the defaults of an earlier release. */
export const upgradeNotice: string =
  'This data was last used with the defaults of an earlier release of Troupe. The upgrade steps are in docs/operations/upgrade-troupe.md.'
