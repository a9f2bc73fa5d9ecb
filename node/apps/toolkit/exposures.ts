// Finds the untrusted members that may send messages to an app's entities or singletons.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'

export interface Exposure {
  readonly node: string
  readonly message: string
  readonly hint: string
}

/** Every node fetches its policy from this app, and ballots are signed. */
const openByDesign = 'governance'

/** It tries one key of each entity type, so it misses a rule that allows only certain keys. */
export function exposuresOf(
  { facts, member: own, messageFilters }: Cluster,
  { apps }: Definitions,
): Exposure[] {
  const untrusted = [...facts.members()].filter((member) => !isTrusted(member))
  if (untrusted.some(({ number }) => number === own)) return []
  return untrusted.flatMap((member) => {
    const reaches = (path: string, definition: ActorDefinition): boolean =>
      definition
        .messages()
        .some((name) => !definition.isInternal(name) && messageFilters.wouldAllow(member, path, name))
    const reached = [...apps.values()].filter(
      (app) =>
        app.name !== openByDesign &&
        app.samplePaths().some(([path, definition]) => reaches(path, definition)),
    )
    if (reached.length === 0) return []
    return {
      node: member.name,
      message: `The untrusted node ${member.name} can reach the data of ${reached.map(({ name }) => name).join(', ')}`,
      hint: `Run the app governance, and give "message-policy set" the rule { effect: deny, kind: [local, proxy] }${member.kind === 'local' && apps.has('academy') ? ', or set academy.laptops=confined on every node' : ''}.`,
    }
  })
}
