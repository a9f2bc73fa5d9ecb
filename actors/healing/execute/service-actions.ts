// Actions on settings and on services outside the cluster.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { topic } from 'troupe'
import * as v from 'valibot'
import { whole } from '../../shared/schemas.ts'
import { argsOf, settingInvalid, text } from '../../shared/settings.ts'
import { healingBudgetMax } from '../config.ts'
import { isRecordKey } from '../knowledge/records.ts'
import { healingSetting } from '../knowledge/store-client.ts'
import { actionFailed } from './action.ts'
import type { Action, Loop } from './action.ts'

function configure({ app, store }: Loop): Action<{ key: string; value?: unknown }> {
  async function set(key: string, value: unknown): Promise<void> {
    await store.commit({ type: 'settings', key, value })
    await topic('healing/settings').publish(app.node, { key, value })
  }
  return {
    name: 'configure',
    risk: 'high',
    cost: 0.2,
    isIdempotent: true,
    parse: argsOf({
      key: v.pipe(
        text,
        v.check((key) => !isRecordKey(key), 'must be a name that healing does not use itself'),
      ),
      value: v.optional(v.unknown()),
    }),
    describe: ({ key, value }) =>
      value === undefined ? `Unset ${key}` : `Set ${key} to ${JSON.stringify(value)}`,
    prepare: ({ node, args }) => healingSetting(node, args.key),
    run: ({ args }) => set(args.key, args.value),
    undo: ({ args, before }) => set(args.key, before),
  }
}

function setBudget({ store }: Loop): Action<{ budget: number }> {
  return {
    name: 'set-budget',
    risk: 'high',
    isIdempotent: true,
    parse: argsOf({ budget: whole(0, healingBudgetMax) }),
    describe: ({ budget }) => `Allow ${budget} low-risk actions per hour`,
    run: ({ args }) => store.commit({ type: 'controls', value: args }),
  }
}

/** The command comes from the configuration of the node that runs it, never from a request. */
function restartService({ app }: Loop): Action<{ check: string }> {
  return {
    name: 'restart-service',
    risk: 'low',
    isLocal: true,
    parse: argsOf({ check: text }),
    describe: ({ check }) => `Run the restart command of ${check}`,
    async run({ args, signal }) {
      const check = app.config.checks.find(
        ({ name, node = app.nodeName }) => name === args.check && node === app.nodeName,
      )
      const [program, ...words] = check?.restart ?? []
      if (program === undefined)
        throw settingInvalid('args.check', `${app.nodeName} has no restart command for it`)
      const env = Object.fromEntries(
        Object.entries(process.env).filter(([name]) => !name.startsWith('TROUPE_')),
      )
      const child = spawn(program, words, { stdio: 'ignore', signal, env })
      await once(child, 'exit')
      if (child.exitCode !== 0)
        throw actionFailed(`${program} exited with ${child.exitCode ?? child.signalCode}`)
    },
  }
}

export function addServiceActions(loop: Loop): void {
  loop.addAction(configure(loop))
  loop.addAction(setBudget(loop))
  loop.addAction(restartService(loop))
}
