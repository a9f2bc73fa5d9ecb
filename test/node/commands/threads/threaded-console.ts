// A JSON-mode console on a node with real worker threads.
import { startNode } from 'troupe'
import { Console } from '../../../../node/console/shell/console.ts'
import { Style } from '../../../../node/commands/framework/format/style.ts'
import { consoleCommands as commands } from '../../../../node/console/console-commands.ts'
import { CrashDisk } from '../../../../scenarios/testing/disk/crash-disk.ts'
import { MemoryDisk } from '../../memory-disk.ts'
import { castFiles } from '../../console/fixtures/test-console.ts'
import { viewOf } from '../../../../node/console/shell/renderer.ts'
import type { Node } from 'troupe'
import type { Answer } from '../../../../node/commands/framework/format/envelope.ts'

// Tests act right after they begin a command, so the views are loaded beforehand.
await Promise.all(commands.map(viewOf))

export class ThreadedConsole implements AsyncDisposable {
  readonly node: Node
  readonly console: Console
  readonly #out: string[] = []

  constructor(node: Node) {
    this.node = node
    this.console = new Console({
      node,
      disk: new MemoryDisk(),
      durableDisk: new CrashDisk(),
      commands,
      style: new Style({ env: {}, isTerminal: false, color: false }),
      isJson: true,
      output: {
        write: (text) => void this.#out.push(text),
        notice: () => undefined,
        takeScreen: () => undefined,
        takeLine: () => undefined,
      },
    })
  }

  /** Runs lines one after the other; returns what the last one answered. */
  async run(...lines: readonly string[]): Promise<Answer[]> {
    let from = 0
    for (const line of lines) {
      from = this.#out.length
      await this.console.execute(line)
    }
    return this.#out.slice(from).map((text) => JSON.parse(text) as Answer)
  }

  /** The same for one line with one answer. */
  async data(line: string): Promise<unknown> {
    const [answer] = await this.run(line)
    return answer?.data ?? answer?.error
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.console.close()
    await this.node.stop()
  }
}

/** Opens a console with two workers and the fixture actors. */
export async function openThreadedConsole(...load: readonly string[]): Promise<ThreadedConsole> {
  return new ThreadedConsole(
    await startNode({ name: 'real', threads: 2, strict: true, load: [...castFiles, ...load] }),
  )
}
