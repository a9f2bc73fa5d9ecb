// Generates an app's rules, and says what each caller may do under them. It shares no code with the runtime.
import fc from 'fast-check'

export type Operation = 'message' | 'watch' | 'events' | 'topic'

/** `anonymous` has no login, `eve` is refused by the room, `rex` is removed from it, and `cy` is a clerk. */
export const callers = ['anonymous', 'ada', 'cy', 'eve', 'rex']
export const members = ['anonymous', 'ada', 'cy', 'rex']
export const orders = callers.flatMap((customer, index) =>
  ['a', 'b'].map((end) => ({
    key: `${customer}-${end}`,
    customer,
    total: 4 ** index * (end === 'a' ? 1 : 2),
  })),
)

export const rolesOf = (caller: string) => (caller === 'cy' ? ['clerk'] : [])

const role = fc.constantFrom('public', 'user', 'user', 'clerk')
const optional = <T>(...values: T[]) => fc.option(fc.constantFrom(...values), { nil: undefined, freq: 2 })

export const rules = fc.record({
  clubs: fc.array(
    fc.record({
      form: fc.constantFrom('access', 'access', 'expose'),
      role,
      presence: fc.constantFrom(true, true, false),
      opens: fc.subarray<Operation>(['message', 'watch', 'events', 'topic'], { minLength: 2 }),
      allows: optional('yes', 'later', 'no', 'list', 'laterError', 'throws'),
    }),
    { minLength: 1, maxLength: 3 },
  ),
  // The conditional rules of a type must narrow in one way.
  queries: fc
    .constantFrom('own', 'all')
    .chain((rows) =>
      fc.array(
        fc.oneof(
          fc.record({ role, rows: fc.constant('all'), allows: fc.constant(undefined) }),
          fc.record({ role, rows: fc.constant(rows), allows: optional('a', 'b') }),
          fc.record({ role, rows: fc.constant(rows), allows: fc.constantFrom('a', 'b') }),
        ),
        { minLength: 2, maxLength: 3 },
      ),
    ),
  signals: fc.array(fc.record({ role, names: fc.subarray(['address', 'paid']) }), { maxLength: 2 }),
})

export type Rules = typeof rules extends fc.Arbitrary<infer T> ? T : never

const holds = (caller: string) => (rule: { role: string }) =>
  rule.role === 'public' || (caller !== 'anonymous' && ['user', ...rolesOf(caller)].includes(rule.role))
const allows = (rule: { allows?: string }) => [undefined, 'yes', 'later'].includes(rule.allows)

export function mayJoin({ clubs }: Rules, caller: string): boolean {
  return members.includes(caller) && clubs.filter(holds(caller)).some((one) => one.presence && allows(one))
}

export function may({ clubs }: Rules, caller: string, operation: Operation, hasSeat: boolean): boolean {
  const offered = clubs.filter(holds(caller)).filter(({ opens }) => opens.includes(operation))
  // A feed has the events of all rules, so it needs the answer of each.
  if (operation === 'events' && offered.some((one) => one.allows === 'throws')) return false
  // A rule in `topics` has no `presence`.
  const needsSeat = ({ presence, form }) => presence && !(form === 'expose' && operation === 'topic')
  return offered.some((one) => allows(one) && (hasSeat || !needsSeat(one)))
}

/** Undefined if the caller may not query. */
export function visibleOrders({ queries }: Rules, caller: string): string[] | undefined {
  const held = queries.filter(holds(caller))
  const shown = orders.filter(({ key, customer }) =>
    held.some((one) => (one.rows === 'all' || customer === caller) && key.endsWith(one.allows ?? '')),
  )
  return held.length === 0 ? undefined : shown.map(({ key }) => key).toSorted()
}

export function maySignal({ signals }: Rules, caller: string, name: string): boolean {
  return signals.filter(holds(caller)).some(({ names }) => names.includes(name))
}
