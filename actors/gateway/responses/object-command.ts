// The command that lists, shares and reassigns the files and vector stores in the providers' accounts.
import { Fault, defineCommand, formatLevels, param, requireFormatLevel } from 'troupe'
import { change } from '../settings/commands.ts'
import { accountObject, accountObjectOf } from './account-object.ts'
import type { AppCommand, AppCommandContext, QueryResult } from 'troupe'
import type { GatewayConfig } from '../config.ts'
import type { Gateway } from '../gateway.ts'

type Listed = { name: string; owner: string; isShared: boolean; others: string }

export const objectsCommand: AppCommand = defineCommand({
  name: 'gateway objects',
  summary: "List who owns the providers' files and vector stores, or share or reassign one.",
  role: 'admin',
  examples: ['gateway objects', 'gateway objects --store vs_abc --share', 'gateway objects --enforce'],
  parameters: {
    file: param.option(param.text("the provider's id of a file")),
    store: param.option(param.text("the provider's id of a vector store")),
    tenant: param.option(param.text('give it to this tenant')),
    share: param.flag('let every tenant use it'),
    enforce: param.flag("from now on, refuse other tenants' use of any object"),
  },
  async run({ file, store, tenant, share, enforce }, context: AppCommandContext<GatewayConfig, Gateway>) {
    const { node, app } = context
    requireFormatLevel(node, formatLevels.gatewayObjects, "record who owns the providers' objects")
    const names = Object.entries({ file, store }).flatMap(([kind, id]) =>
      id === undefined ? [] : `${kind} ${id}`,
    )
    if (Number(share) + Number(tenant !== undefined) !== Number(names.length > 0))
      throw new Fault('argument-invalid', 'Cannot change an object: it takes an id, and one new owner', {
        hint: 'Pass --file or --store, with either --tenant or --share.',
      })
    for (const name of names)
      await accountObjectOf(node, name).ask('assign', { name, owner: tenant }, { retry: true })
    if (enforce) await change(context, () => ({ enforcesOwners: true }))
    await app.state.table.refresh()
    const objects: Listed[] = []
    let after: string | null = null
    do {
      const page: QueryResult<Listed> = await node.query(accountObject, {
        limit: 1_000,
        ...(after !== null && { after }),
      })
      objects.push(...page.rows.map(({ fields }) => fields))
      after = page.next
    } while (after !== null)
    return { isEnforced: app.state.table.enforcesOwners, objects }
  },
  render: ({ isEnforced, objects }) =>
    [
      isEnforced
        ? 'Only its owner may use an object.'
        : 'Owners are only recorded. Share what must stay shared, and then pass --enforce.',
      ...objects.map(
        ({ name, owner, isShared, others }) =>
          `${name}: ${isShared ? 'shared' : owner}${others === '' ? '' : `, also used by ${others}`}`,
      ),
    ].join('\n'),
})
