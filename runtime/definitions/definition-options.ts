// Finds misspelt options of a definition. Released programs may have them, so they are warnings and not errors.
import { suggestName } from '../faults/suggest-name.ts'
import type { ActorDefinition } from './definition.ts'

const options: Record<keyof ActorDefinition['spec'], true> = {
  accepts: true,
  answersAhead: true,
  behaviours: true,
  breakerKey: true,
  carries: true,
  checksEvents: true,
  hasBuiltInHandlers: true,
  child: true,
  columns: true,
  concurrency: true,
  connections: true,
  creates: true,
  recreates: true,
  down: true,
  downgrade: true,
  durability: true,
  durable: true,
  events: true,
  eventVersions: true,
  hiddenFields: true,
  index: true,
  indexVersion: true,
  interceptors: true,
  internal: true,
  isDisposable: true,
  keepKeysMs: true,
  mailbox: true,
  messageWithId: true,
  moves: true,
  on: true,
  orders: true,
  outputGate: true,
  readOnly: true,
  recovered: true,
  reopensOnUndo: true,
  resources: true,
  retriesAsks: true,
  search: true,
  shownInSql: true,
  snapshots: true,
  started: true,
  state: true,
  stopping: true,
  stuckMs: true,
  supervision: true,
  tags: true,
  transient: true,
  triesMax: true,
  upcast: true,
  upgrade: true,
  version: true,
  view: true,
}
const entityOptions: ReadonlySet<string> = new Set([
  'connections',
  'creates',
  'recreates',
  'reopensOnUndo',
  'transient',
])

/** Each continues a sentence that begins with the definition. */
export function optionWarnings({ spec, isAtomic }: ActorDefinition): string[] {
  return Object.keys(spec).flatMap((name) => {
    if (!isAtomic && entityOptions.has(name))
      return `has the option "${name}", which works only with defineEntity`
    if (Object.hasOwn(options, name)) return []
    const nearest = suggestName(name, Object.keys(options))
    return `has the unknown option "${name}", which is ignored${nearest === undefined ? '' : `. Did you mean "${nearest}"?`}`
  })
}
