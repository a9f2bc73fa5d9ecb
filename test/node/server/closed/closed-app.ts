// An app whose rules are generated. Its errors, its callers' attributes and its private fields all have the marker.
import { defineApp, defineCommand, defineEntity, defineWorkflow, Fault, topic } from 'troupe'
import { z } from 'zod'
import { members, rolesOf } from './model.ts'
import type { Rules } from './model.ts'

export const marker = 'marker-0123456789'

class ProviderError extends Error {}

export const throwers = {
  library() {
    throw new ProviderError(`401 for ${marker}`)
  },
  wrapped() {
    throw Fault.wrap(new Error(marker), 'mail-failed', 'Cannot send')
  },
  caused() {
    throw new Fault('mail-refused', 'The mail was refused', { cause: new Error(marker) })
  },
}
const failure = z.enum(Object.keys(throwers))

export const club = defineEntity('club', {
  state: () => ({ members: [...members], lines: ['welcome'], received: [], password: marker }),
  events: {
    said: ({ lines }, text) => void lines.push(text),
    received: ({ received }, value) => void received.push(value),
    removed: (state, user) => void (state.members = state.members.filter((one) => one !== user)),
  },
  connections: {},
  view: ({ lines }) => lines.at(-1),
  accepts: { deposit: z.number(), fail: failure, count: z.number() },
  on: {
    connected(self, { caller, data }) {
      if (!self.state.members.includes(caller)) throw new Fault('club-denied', 'Members only')
      if (data !== undefined && data.params === undefined) self.persist('received', data)
    },
    deposit: (self, amount) => self.persist('received', amount),
    ping: (self, payload = 'nothing') => self.persist('received', payload),
    async *count(_, to) {
      yield await to
    },
    fail: (_, how) => throwers[how](),
    frame: (_, how) => throwers[how](),
    async say(self, text) {
      self.persist('said', text)
      await topic(self.path).publish(self, text)
    },
    remove(self, user) {
      self.persist('removed', user)
      for (const one of self.connections.values()) if (one.caller === user) one.close(4001, 'removed')
    },
    received: ({ state }) => state.received,
  },
})

export const order = defineEntity('order', {
  state: () => ({ customer: '', total: 0, card: marker }),
  index: ({ customer, total }) => ({ customer, total }),
  on: { place: ({ state }, placed) => void Object.assign(state, placed) },
})

export const job = defineWorkflow(
  'job',
  async (flow, input = 'nothing') => {
    if (Object.hasOwn(throwers, input))
      await flow.step('send', throwers[input], { retry: { attemptsMax: 1 } })
    await flow.waitFor('never')
  },
  { view: (run) => run },
)

const send = defineCommand({
  name: 'send',
  summary: 'Fail.',
  role: 'public',
  parameters: {},
  run: throwers.library,
})

/** Each is a valid `allows` of `access` and of `expose`, given whether the entity is the caller's own. */
const answers = {
  yes: () => true,
  later: () => Promise.resolve(true),
  no: () => false,
  list: () => [],
  laterError: () => Promise.resolve(new Error(marker)),
  throws: throwers.library,
}

export function loginOf(id: string) {
  return { id, kind: 'user', roles: rolesOf(id), attributes: { session: marker } } as const
}

const allOrders = () => ({})
const ownOrders = ({ caller }) => ({ customer: caller.id })

export function appWith({ clubs, queries, signals }: Rules) {
  const declared = clubs.map(({ form, allows, opens, ...rule }) => ({
    form,
    hasTopic: opens.includes('topic'),
    rule: {
      ...rule,
      ...(allows && { allows: answers[allows] }),
      watch: opens.includes('watch'),
      ...(opens.includes('events') && { events: ['said'] }),
      ...(opens.includes('message') && { messages: ['deposit', 'ping', 'count', 'fail'] }),
    },
  }))
  const { access = [], expose = [] } = Object.groupBy(declared, ({ form }) => form)
  return defineApp({
    name: 'closed',
    entities: [club, order, job],
    commands: [send],
    roles: { clerk: { summary: 'Staff.' }, support: { summary: 'Sees all.', includes: ['view'] } },
    auth: () => ({ authenticate: loginOf }),
    access: {
      // The endpoint needs a rule with `presence`.
      club: [
        ...access.map(({ rule, hasTopic }) => Object.assign(rule, { topic: hasTopic })),
        { role: 'user', presence: true, allows: answers.no },
      ],
      order: queries.map(({ role, rows, allows }) => ({
        role,
        query: rows === 'own' ? ownOrders : allows === undefined || allOrders,
        ...(allows && { allows: ({ key }) => key.endsWith(allows) }),
      })),
      job: [
        { role: 'public', messages: ['start', 'status', 'details'], watch: true, query: true },
        ...signals.map(({ role, names }) => ({ role, signals: names })),
      ],
    },
    expose: expose.map(({ rule }) => ({ ...rule, path: 'club/*' })),
    topics: expose
      .filter(({ hasTopic }) => hasTopic)
      .map(({ rule: { role, allows } }) => ({ topic: 'club/*', role, ...(allows && { allows }) })),
    sockets: { '/clubs/:key': { entity: club } },
  })
}
