// The edits that programs of the previous release need today. Each must follow a row of the changelog.

export interface Edit {
  /** The first cell of a row of the newest table "What you must do" in CHANGELOG.md. */
  readonly row: string
  /** A file of the previous release, in which `find` occurs. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

function addSchemas(file: string, type: string, schemas: string): Edit {
  const find = `const ${type} = defineEntity('${type}', {\n`
  return {
    row: 'A rule that opens a handler or a `start` with a payload and no schema',
    file,
    find,
    replace: `import { z } from 'zod'\n\n${find}  accepts: { ${schemas} },\n`,
  }
}

function listAgents(agents: string, before: string): Edit {
  const options = `${before}await using node = await startNode({\n  compatibility: '0.8',\n  apps: ['gateway'`
  return {
    row: 'A service with `data`, `store` or `cluster`, or a node with `data` and `apps`, that uses a durable entity type, workflow, queue or agent which no app lists and no loaded module exports',
    file: 'docs/apps/agents/agents.md',
    find: options,
    replace: `${options}, (await import('troupe')).defineApp({ name: 'help', entities: [${agents}] })`,
  }
}

export const edits: readonly Edit[] = [
  {
    row: 'A `presence` rule with `query: true` and no `allows`, in a room with `connected`',
    file: 'examples/arena/app.ts',
    find: "{ role: 'user', presence: true, watch: true, query: true, messages: ['steer'] }",
    replace:
      "[{ role: 'user', presence: true, watch: true, messages: ['steer'] }, { role: 'user', query: true }]",
  },
  {
    row: 'A rule with `query: true` and `allows`',
    file: 'examples/tickets/app.ts',
    find: "{ role: 'user', query: true, allows: isMember }",
    replace: `{
      role: 'user',
      async query({ caller, query }) {
        const { rows } = await query(org, { where: { members: { contains: caller.id } } })
        return { org: { in: rows.map(({ key }) => key) } }
      },
      allows: isMember,
    }`,
  },
  {
    row: 'A workflow with compensations, and a step that has none',
    file: 'examples/tickets/payment.ts',
    find: 'retry: { attemptsMax: 6 },',
    replace: 'retry: { attemptsMax: 6 }, needsCompensation: false,',
  },
  ...[
    'docs/build/access.md',
    'docs/build/building.md',
    'docs/build/live.md',
    'docs/build/reads.md',
    'docs/build/rooms.md',
    'docs/integrate/embedding.md',
    'docs/integrate/http-api.md',
    'docs/recipes/chargers.md',
    'docs/recipes/graphql-subscriptions.md',
    'docs/recipes/shared-editor.md',
    'docs/recipes/tenants.md',
    'docs/recipes/uploads.md',
    'docs/recipes/webhooks.md',
  ].map((file) => ({
    row: 'A program that calls `startService` without `data`, `store` or `cluster`',
    file,
    find: '], threads: 0',
    replace: '], temporary: true, threads: 0',
  })),

  listAgents('support', '})\n'),
  listAgents('researcher, assistant', "'Use slate.',\n)\n"),
  addSchemas('docs/build/access.md', 'team', 'invite: z.string()'),
  addSchemas('docs/build/live.md', 'list', 'add: z.string()'),
  addSchemas('docs/build/rooms.md', 'chat', 'say: z.string()'),
  addSchemas('docs/build/rooms.md', 'club', 'create: z.array(z.string()), say: z.string()'),
  addSchemas('docs/integrate/embedding.md', 'board', 'add: z.string()'),
]
