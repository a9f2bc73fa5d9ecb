// Actions on all actors of a definition: a circuit breaker and an adaptive concurrency limit.
import * as v from 'valibot'
import { argsOf, text } from '../../shared/settings.ts'
import { unlessDeclared } from '../plan/consent.ts'
import type { Analysis } from '../finding.ts'
import type { DefinitionTraffic, Guard } from 'troupe'
import type { Action, Loop } from './action.ts'

/** Fewer handlers at once are unlikely to overload what they wait for. */
const limiterConcurrency = 16
const thrownCodes = /^handler-failed$|-(unavailable|unreachable|down|timeout)$/
const lines = {
  breaker: 'breakerKey: (message, payload, path) => DEPENDENCY',
  limiter: "concurrency: 'adaptive'",
}

export function addGuardActions(loop: Loop): void {
  const { store, app } = loop
  const common = <A extends Omit<Guard, 'kind'>>(kind: Guard['kind']): Omit<Action<A>, 'name'> => ({
    risk: 'low',
    cost: 0.2,
    isIdempotent: true,
    run: ({ args }) => store.put('guard', `${kind} ${args.definition}`, { ...args, kind }),
    undo: ({ args }) => store.put('guard', `${kind} ${args.definition}`),
  })
  const riskOf = (paths: readonly string[]): 'low' | 'high' =>
    app.config.protect.some((root) => paths.some((path) => `${path}/`.startsWith(`${root}/`)))
      ? 'high'
      : 'low'

  loop.addAction<{ definition: string; code: string }, unknown>({
    ...common('breaker'),
    name: 'break-circuit',
    // It repairs nothing, but protects the dependency for as long as the symptom lasts.
    isCumulative: true,
    parse: argsOf({ definition: text, code: v.optional(text, 'handler-failed') }),
    describe: ({ definition }) => `Put a circuit breaker on ${definition}`,
    suggest({ kind, subject, failures }, analysis) {
      // A breaker sees only what handlers throw.
      if (kind !== 'service-errors' || failures?.isError !== true || !thrownCodes.test(failures.code))
        return undefined
      if (failures.operation?.startsWith('(') === true) return undefined
      return {
        args: { definition: subject, code: failures.code },
        risk: riskOf([subject, ...failures.paths]),
        declaration: declarationOf('breaker', subject, analysis),
      }
    },
  })
  loop.addAction<{ definition: string }, unknown>({
    ...common('limiter'),
    name: 'limit-concurrency',
    raisesThroughput: true,
    isCumulative: true,
    settleSamples: 30,
    parse: argsOf({ definition: text }),
    describe: ({ definition }) => `Limit the concurrency of ${definition}`,
    suggest: ({ kind, subject, value, throughput = 0 }, analysis) =>
      kind === 'service-slow' &&
      (throughput * value) / 1_000 >= limiterConcurrency &&
      trafficOf(subject, analysis).length > 0
        ? {
            args: { definition: subject },
            risk: riskOf([subject]),
            declaration: declarationOf('limiter', subject, analysis),
          }
        : undefined,
  })
}

/** During a rollout, every version that runs must declare it. */
function declarationOf(kind: Guard['kind'], definition: string, analysis: Analysis): string | undefined {
  const rows = trafficOf(definition, analysis)
  return unlessDeclared(
    rows.length > 0 && rows.every(({ guards = [] }) => guards.includes(kind)),
    lines[kind],
    definition,
  )
}

function trafficOf(name: string, { nodes }: Analysis): DefinitionTraffic[] {
  return nodes.flatMap(({ traffic }) => traffic.filter(({ definition }) => definition === name))
}
