// Says in words what a proposal does if it passes. The words follow from its signed kind and data, not from its title.
import type { Subject } from '../voting/types.ts'

type Motion = Pick<Subject, 'kind' | 'data' | 'proposer'>
type Fields = Readonly<Record<string, string | undefined>>

const repairs: Readonly<Record<string, (args: Fields) => string>> = {
  restart: ({ actor }) => `restarts ${actor} and discards the state that it holds only in memory`,
  move: ({ actor, to }) => `moves ${actor} with its state to the node ${to}, which can interrupt its tasks`,
  isolate: ({ actor, thread }) =>
    `moves ${actor} with its state to thread ${thread}, which can interrupt its tasks`,
  suspend: ({ actor }) => `stops ${actor} from handling messages until an operator resumes it`,
  respawn: ({ actor }) => `starts ${actor} again, with only the state that it has stored`,
  resize: ({ actor, size }) => `sets the number of workers in the pool ${actor} to ${size}`,
  'break-circuit': ({ definition }) => `refuses requests to ${definition} while they keep failing`,
  'limit-concurrency': ({ definition }) => `limits how many requests ${definition} handles at once`,
  compact: () => 'compacts the journal to free disk space',
  drain: ({ node }) => `moves the actors of the node ${node} to other nodes`,
  'restart-node': ({ node }) =>
    `restarts the node ${node}. Actors that stay on it lose the state that they hold only in memory`,
  'add-node': () => 'starts another node, which may cost money',
  'remove-node': ({ node }) => `stops the node ${node} and removes it from the cluster`,
  reroute: ({ node, to }) => `changes the route of the connection from ${node} to ${to}`,
  configure: ({ key, value }) =>
    value === undefined ? `removes the setting ${key}` : `sets ${key} to ${JSON.stringify(value)}`,
  'set-budget': ({ budget }) => `allows ${budget} low-risk repairs an hour without a vote`,
  'restart-service': ({ check }) => `runs the restart command of ${check}, which interrupts that service`,
  upgrade: ({ release }) => `replaces the nodes one at a time with the release ${release}`,
  none: () => 'makes none of the proposed repairs',
}

/** The incident for which the healing loop has opened the proposal. */
export function incidentOf({ kind, data, proposer }: Motion): number | undefined {
  const { incident } = Object(data) as { incident?: unknown }
  return proposer === 'healing' && kind.startsWith('healing.') && typeof incident === 'number'
    ? incident
    : undefined
}

export function consequenceOf(motion: Motion): string {
  const { name, action = '', args } = Object(motion.data) as Fields
  if (incidentOf(motion) !== undefined) {
    const repair = repairs[action]?.(Object(args) as Fields) ?? `runs the repair "${action}"`
    return motion.kind === 'healing.choice'
      ? `Yes supports the option that ${repair}. The chosen repair still needs a vote of its own.`
      : `Yes ${repair}.`
  }
  switch (motion.kind) {
    case 'command':
      return `Yes runs the command "${name}" once, as an administrator.`
    case 'voter.add':
      return `Yes lets ${name} vote on later proposals.`
    case 'voter.remove':
      return `Yes excludes ${name} from later votes.`
    case 'contract.set':
      return `Yes makes the contract ${name} a condition for later proposals of its kinds.`
    case 'contract.remove':
      return `Yes lets later proposals pass without the contract ${name}.`
    case 'message-policy.set':
      return 'Yes replaces the rules for which nodes may send messages to which actors.'
    default:
      return 'Yes records your approval. Acting on the result is up to the proposer.'
  }
}
