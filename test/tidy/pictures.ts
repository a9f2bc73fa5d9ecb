// The pictures of the architecture page are the lists of layers, so they cannot fall behind.
import { posix } from 'node:path'
import { readText } from '../../scripts/source-tree.ts'
import type { Import } from '../../scripts/source-tree.ts'

const page = readText('docs/internals/architecture.md')

export class Picture {
  readonly folder: string
  /** Lowest first. The names in the first column, from the repository's root. */
  readonly layers: readonly (readonly string[])[]
  /** Whether a file may import types from a higher layer. */
  readonly #mayNameTypes: (path: string) => boolean

  constructor(folder: string, mayNameTypes: (path: string) => boolean) {
    const [, text = ''] = /```text\n(.*?)```/s.exec(page.split(`## The layers of \`${folder}\`\n`)[1]!)!
    this.folder = folder
    this.#mayNameTypes = mayNameTypes
    this.layers = text
      .trimEnd()
      .split('\n')
      .map((line) =>
        line
          .trim()
          .split(/ {2,}/)[0]!
          .split(' ')
          .map((name) => folder + name),
      )
      .toReversed()
  }

  /** -1 for a file that is in no layer. */
  rankOf(path: string): number {
    return this.layers.findIndex((names) => names.some((name) => isInLayer(path, name)))
  }

  goesUp(path: string, { target = '' }: Import): boolean {
    return path.startsWith(this.folder) && this.rankOf(target) > this.rankOf(path)
  }

  forbids(path: string, one: Import): boolean {
    return this.goesUp(path, one) && !(one.isTypeOnly && this.#mayNameTypes(path))
  }
}

export const isInLayer = (path: string, name: string): boolean =>
  name.endsWith('/') ? path.startsWith(name) : posix.matchesGlob(path, name)

/** The kernel's files that name types from higher layers. Remove files from this list, and add none. */
export const namingHigherTypes: readonly string[] = [
  'cell/cell.ts',
  'cell/diagnostics/accounting.ts',
  'contracts/activator.ts',
  'contracts/node-services.ts',
  'contracts/remote-address.ts',
  'contracts/remote-spawner.ts',
  'contracts/remoting.ts',
  'contracts/threads.ts',
  'definitions/handler-api.ts',
  'protocol/envelope.ts',
  'protocol/volatile-effect.ts',
].map((path) => `runtime/${path}`)

export const kernel = new Picture('runtime/', (path) => namingHigherTypes.includes(path))

export const pictures: readonly Picture[] = [
  kernel,
  new Picture('node/', () => false),
  new Picture('node/cluster/', () => true),
  new Picture('node/hosting/', () => true),
]
