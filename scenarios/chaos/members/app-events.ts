// Logs what happens to the app's own actors in a member process, for the report.
import { isHarnessPath } from '../../testing/app/app-actors.ts'
import { nodeEvents } from '../../../node/commands/built-in/actors/inspect/event-streams.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { logEvent } from './member-log.ts'
import type { DeadLetterList } from '../../../node/commands/built-in/dead-letters/dead.ts'
import type { Node } from '../../../node/node.ts'

const readLettersEveryMs = 1_000
const lettersAtOnce = 1_000

/** Both loops end with the process. */
export function logAppEvents(node: Node): void {
  void logCrashes(node).catch(() => undefined)
  void logLostMessages(node).catch(() => undefined)
}

async function logCrashes(node: Node): Promise<void> {
  for await (const { path, text } of nodeEvents(node, { kinds: ['failed'] }, new AbortController().signal))
    if (!isHarnessPath(path)) logEvent({ type: 'note', kind: 'app-crash', why: `${path}: ${text}` })
}

async function logLostMessages(node: Node): Promise<void> {
  const logged = new Set<number | string>()
  for (;;) {
    await pause(node.runtime.host.clock, readLettersEveryMs)
    const listed = node.apps.call<DeadLetterList>('dead', { node: node.name, limit: lettersAtOnce })
    for (const { id, path, message, reason } of (await listed.catch(() => undefined))?.letters ?? []) {
      if (logged.has(id) || isHarnessPath(path)) continue
      logged.add(id)
      logEvent({ type: 'note', kind: 'app-lost', why: `${path} ${message}: ${reason}` })
    }
  }
}
