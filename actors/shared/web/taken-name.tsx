// Keeps a form for something new from overwriting what already has its name.
import { call, Field } from 'troupe/inspector'
import type { ReactNode } from 'react'

/** Gives its form the value `replaces`. */
export function ReplaceField({ kind }: { kind: string }): ReactNode {
  return <Field type="checkbox" name="replaces" label={`Replace the ${kind} that has this name`} />
}

/**
 * Throws if the command `list` has an item with this name, unless the user has ticked `ReplaceField` and confirms.
 * Returns the other values of the form.
 */
export async function checkName<V extends { name: string; replaces?: boolean }>(
  kind: string,
  list: string,
  { replaces, ...values }: V,
): Promise<Omit<V, 'replaces'>> {
  const { name } = values
  if (!(await call<{ name: string }[]>(list)).some((item) => item.name === name)) return values
  if (replaces === true && confirm(`Replace the ${kind} "${name}"?`)) return values
  const other = replaces === undefined ? `edit that ${kind}` : `choose to replace that ${kind}`
  throw new Error(`The ${kind} "${name}" already exists. Use another name, or ${other}.`)
}
