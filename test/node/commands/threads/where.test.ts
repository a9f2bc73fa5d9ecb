// The routing decision of each command.
import { expect, test } from 'vitest'
import { builtInCommands } from '../../../../node/commands/built-in/registry.ts'

const actor = { actor: 'bank/ada' }
const home = { in: 'home', path: 'bank/ada' }
const top = { path: 'bank/ada', limit: 10 }
const all = { in: 'all' }
const main = { in: 'main' }

const decisions: Readonly<Record<string, readonly (readonly [input: object, where: object])[]>> = {
  spawn: [[{}, main]],
  tell: [[actor, home]],
  ask: [[actor, home]],
  tree: [
    [{ limit: 10 }, all],
    [top, home],
  ],
  ls: [
    [{ limit: 10 }, all],
    [top, home],
  ],
  info: [[actor, home]],
  state: [
    [actor, home],
    // Historical state comes from the journal.
    [{ ...actor, at: 3 }, main],
  ],
  mailbox: [[actor, home]],
  why: [[actor, home]],
  // It has to outlive the thread of the actor.
  watch: [[actor, main]],
  // Events and letters may be where the actor was before.
  tail: [
    [{}, all],
    [top, all],
  ],
  trace: [[actor, main]],
  top: [
    [{ limit: 10 }, all],
    [top, home],
  ],
  dead: [
    [{}, all],
    [{ replay: 'all' }, all],
    [{ replay: '17' }, { in: 'thread', id: 0, input: { replay: '17' } }],
    [{ replay: '3.17' }, { in: 'thread', id: 3, input: { replay: '17' } }],
    [{ replay: 'x' }, all],
  ],
  events: [[{}, main]],
  projections: [[{}, main]],
  'journal ls': [[{}, main]],
  'journal show': [[actor, main]],
  'journal verify': [[{}, main]],
  'journal export': [[{}, main]],
  'journal import': [[{}, main]],
  'journal compact': [[{}, main]],
  erase: [[actor, main]],
  'tenant erase': [[{ tenant: 'acme' }, main]],
  'tenant export': [[{ tenant: 'acme' }, main]],
  query: [[{ type: 'order' }, main]],
  replay: [[actor, main]],
  audit: [[{}, main]],
  stop: [[actor, home]],
  kill: [[actor, home]],
  restart: [[actor, home]],
  suspend: [[actor, home]],
  resume: [[actor, home]],
  threads: [[{}, main]],
  move: [[actor, main]],
  spread: [[{}, main]],
  rebalance: [[{}, main]],
  nodes: [[{}, main]],
  cluster: [[{}, main]],
  'cluster simulate-partition': [[{}, main]],
  'cluster rebalance': [[{}, main]],
  'cluster rollback': [[{}, main]],
  'cluster spread': [[{}, main]],
  'cluster upgrade': [[{}, main]],
  views: [[{}, main]],
  homes: [[{}, main]],
  mirrors: [[{}, main]],
  routes: [[{}, main]],
  reroute: [[{}, main]],
  filter: [[{}, main]],
  'filter block': [[{}, main]],
  'filter unblock': [[{}, main]],
  drain: [[{}, main]],
  'cluster finalize': [[{}, main]],
  'cluster shrink': [[{ nodes: 'b' }, main]],
  'accept-loss': [[{}, main]],
  definitions: [[{}, main]],
  entities: [[{}, main]],
  'workflow ls': [[{}, main]],
  'workflow counts': [[{}, main]],
  'workflow show': [[{}, main]],
  'workflow retry': [[{}, main]],
  'workflow pause': [[{}, main]],
  'workflow resume': [[{}, main]],
  'workflow cancel': [[{}, main]],
  'workflow signal': [[{}, main]],
  'workflow delete': [[{}, main]],
  'stuck ls': [[{}, main]],
  'dead discard': [[{}, main]],
  'stuck retry': [[{}, main]],
  'stuck discard': [[{}, main]],
  export: [[{ type: 'a' }, main]],
  import: [[{ type: 'a', file: 'f' }, main]],
  sql: [[{}, main]],
  migrate: [[{ type: 'a' }, main]],
  'schedule ls': [[{}, main]],
  'schedule run': [[{}, main]],
  'schedule pause': [[{}, main]],
  'schedule resume': [[{}, main]],
  load: [[{}, main]],
}

test('covers every command', () => {
  expect(Object.keys(decisions).toSorted()).toEqual(builtInCommands.map(({ name }) => name).toSorted())
})

test.each(builtInCommands.map((verb) => [verb.name, verb] as const))('routes %s', (name, verb) => {
  for (const [input, where] of decisions[name] ?? []) expect(verb.where?.(input) ?? main).toMatchObject(where)
})
