// The action that moves a slow connection between two nodes onto another path.
import { argsOf, text } from '../../shared/settings.ts'
import type { Action, Loop } from './action.ts'

interface Link {
  readonly node: string
  readonly to: string
}

export function reroute({ app }: Loop): Action<Link> {
  return {
    name: 'reroute',
    risk: 'low',
    cost: 0.2,
    parse: argsOf({ node: text, to: text }),
    describe: ({ node, to }) => `Reroute the connection from ${node} to ${to}`,
    suggest({ kind, node, series }, { targets }) {
      const [, to] = series?.split(' ') ?? []
      const hasRelay = targets.some((other) => other !== node && other !== to)
      return kind === 'link-slow' && to !== undefined && hasRelay ? { args: { node, to } } : undefined
    },
    run: ({ args, signal }) => app.call('reroute', { ...args }, { signal }),
    undo: ({ args, signal }) => app.call('reroute', { ...args, undo: true }, { signal }),
  }
}
