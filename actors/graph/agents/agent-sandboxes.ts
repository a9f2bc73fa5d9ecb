// The instances of the agents' modules, in their thread. The main thread answers their host functions.
import { isUtf8 } from 'node:buffer'
import { loadScript, loadWasm } from 'troupe/sandbox'
import type { Sandbox } from 'troupe/sandbox'
import type { Call } from '../threads/messages.ts'

const limits = { timeMs: 500, steps: 200_000_000, memoryBytes: 33_554_432 }
const hostFunctions = ['settings', 'log', 'get', 'query', 'update', 'send', 'fetch', 'timer'] as const

export type HostFunctions = Record<(typeof hostFunctions)[number], (...args: never[]) => unknown>

export class AgentSandboxes {
  readonly #sandboxes = new Map<string, Sandbox>()
  readonly #askMain: (question: Call) => unknown

  constructor(askMain: (question: Call) => unknown) {
    this.#askMain = askMain
  }

  /** Returns the handlers that the module exports. Without an agent, the instance is not kept. */
  async load(module: Uint8Array, agent?: string): Promise<string[]> {
    const capabilities = Object.fromEntries(
      hostFunctions.map((method) => [method, (...args: unknown[]) => this.#askMain({ method, args })]),
    )
    // WebAssembly starts with a null byte.
    const sandbox = await (module[0] === 0 || !isUtf8(module)
      ? loadWasm(module, { limits, capabilities })
      : loadScript(new TextDecoder().decode(module), { limits, capabilities, filename: 'agent.js' }))
    if (agent !== undefined) this.#sandboxes.set(agent, sandbox)
    return ['on_change', 'on_timer', 'on_response'].filter((name) => sandbox.has(name))
  }

  /** Returns what the handler wrote to its console. */
  run(agent: string, handler: string, input: object): readonly string[] {
    const sandbox = this.#sandboxes.get(agent)
    if (sandbox === undefined) throw new Error('The thread of the agents was restarted')
    return sandbox.call(handler, [input]).logs
  }

  unload(agent: string): void {
    this.#sandboxes.delete(agent)
  }
}
