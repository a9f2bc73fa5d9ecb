// Runs contracts and voter policies in the deterministic sandbox.
import { Fault } from 'troupe'
import { loadScript } from 'troupe/sandbox'
import * as v from 'valibot'
import { filledText, invalid, shorten } from './input.ts'
import type { Sandbox, Usage } from 'troupe/sandbox'
import type { Schema } from '../../shared/schemas.ts'
import type { Contract, ContractResult } from './types.ts'

/** The longest contract or voter policy, in bytes. */
const governanceScriptBytesMax = 16_384

export const scriptSource: Schema<string> = v.pipe(
  filledText(governanceScriptBytesMax),
  v.maxBytes(governanceScriptBytesMax, `has more than ${governanceScriptBytesMax} bytes`),
)

export function loadDeterministic(name: string, source: string): Promise<Sandbox> {
  return loadScript(source, { filename: name, deterministic: true })
}

/** Returns a field's source code if it compiles and defines the function `entry`. */
export async function checkScript(noun: string, key: string, source: string, entry: string): Promise<string> {
  const script = await loadDeterministic(key, source).catch((error: unknown) => {
    throw invalid(noun, (error as Error).message)
  })
  if (!script.has(entry)) throw invalid(noun, `"${key}" must define the function ${entry}()`)
  return source
}

/** A contract that throws or exceeds a limit is not satisfied. */
export async function runContract(
  { name, source }: Contract,
  input: unknown,
  now: number,
): Promise<ContractResult> {
  try {
    const { value, usage } = (await loadDeterministic(name, source)).call('check', [input], { now })
    if (value === true) return { name, isSatisfied: true, reason: '', steps: usage.steps }
    const reason = typeof value === 'string' ? shorten(value) : 'check() did not return true'
    return { name, isSatisfied: false, reason, steps: usage.steps }
  } catch (error) {
    if (!Fault.is(error) || !error.code.startsWith('sandbox-')) throw error
    const { usage } = Object(error.details) as { usage?: Usage }
    return { name, isSatisfied: false, reason: shorten(error.message), steps: usage?.steps ?? 0 }
  }
}
