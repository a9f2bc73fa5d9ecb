// Runs contracts and voter policies in the deterministic sandbox.
import { Fault } from 'troupe'
import { loadScript } from 'troupe/sandbox'
import { shorten } from './input.ts'
import type { Input } from './input.ts'
import type { Sandbox, Usage } from 'troupe/sandbox'
import type { Contract, ContractResult } from './types.ts'

/** The longest contract or voter policy, in bytes. */
const governanceScriptBytesMax = 16_384

export function loadDeterministic(name: string, source: string): Promise<Sandbox> {
  return loadScript(source, { filename: name, deterministic: true })
}

/** Reads source code from a field, and checks that it compiles and defines a function. */
export async function readScript(input: Input, key: string, entry: string): Promise<string> {
  const source = input.text(key, governanceScriptBytesMax)
  if (Buffer.byteLength(source) > governanceScriptBytesMax)
    throw input.invalid(`"${key}" has more than ${governanceScriptBytesMax} bytes`)
  const script = await loadDeterministic(key, source).catch((error: unknown) => {
    throw input.invalid((error as Error).message)
  })
  if (!script.has(entry)) throw input.invalid(`"${key}" must define the function ${entry}()`)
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
