// Recognizes the actors that serve one node's own sockets and callbacks. They end with those, so a drain leaves them.
import { nodeActorName } from '../../hosting/directory/spawn-request.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'

/** The definition of the actor that calls a topic's listener. */
export const topicListenerName = 'topic-listener'

export function isBoundToNode({ name, spec }: ActorDefinition): boolean {
  return (
    spec.moves === false && (spec.internal === true || name === topicListenerName || name === nodeActorName)
  )
}
