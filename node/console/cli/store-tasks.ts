// The `troupe store` commands: migrate and rotate-secret.
import { file, option, repeated, text } from '../../admin/parameter.ts'
import { rotateClusterSecret } from '../../postgres/cluster-keys.ts'
import { migrateToStore } from '../../postgres/migration/migrate.ts'
import { openDatabase } from '../../postgres/schema.ts'
import { readClusterSecret } from '../../postgres/store-options.ts'
import { extensionTask } from './extension-program.ts'
import type { MigrationReport } from '../../postgres/migration/migrate.ts'
import type { ExtensionTask } from './extension-program.ts'

interface StoreInput {
  readonly store: string | undefined
}

const store = option(text('postgres:// URL; default TROUPE_STORE'))

const migrate = extensionTask<StoreInput & { readonly from: readonly string[] }, MigrationReport>(
  {
    name: 'store migrate',
    summary: 'Copy a stopped node or cluster into an empty PostgreSQL store, and verify the copy.',
    details:
      'It needs TROUPE_CLUSTER_SECRET. The folders stay usable, and a failed migration stores nothing.',
    risk: 'high',
    role: 'admin',
    parameters: { from: repeated(option(file('a data, journal or cluster folder; repeatable'))), store },
    examples: [
      'store migrate --from ./data --store postgres://db/troupe',
      'store migrate --from ./a --from ./b --from ./c',
    ],
    run: async (input, context) =>
      await migrateToStore({
        ...context,
        folders: input.from,
        url: urlOf(input),
        secret: await readClusterSecret(undefined),
      }),
  },
  {
    print: ({ nodes, actors, records, roots }, style) =>
      `copied and verified ${style.safe(nodes.join(', '))}: actors ${actors}, records ${records}, named roots ${roots}`,
  },
)

const rotateSecret = extensionTask<StoreInput & { readonly file: string }, { readonly store: string }>(
  {
    name: 'store rotate-secret',
    summary: 'Replace the cluster secret and the certificate authority of a stopped cluster.',
    details: 'TROUPE_CLUSTER_SECRET is the current secret. Users, tokens and stored secrets stay valid.',
    risk: 'high',
    role: 'admin',
    parameters: { file: file('file with the new secret'), store },
    examples: ['store rotate-secret ./new-secret'],
    async run(input) {
      const secret = await readClusterSecret(undefined)
      const next = await readClusterSecret(undefined, { TROUPE_CLUSTER_SECRET_FILE: input.file })
      const database = await openDatabase(urlOf(input))
      try {
        await database.transaction((query) =>
          rotateClusterSecret({ query, schema: database.schema }, secret, next),
        )
        return { store: database.address.label }
      } finally {
        await database.close()
      }
    },
  },
  {
    print: (result, style) =>
      `replaced the secret of ${style.safe(result.store)}; start all nodes with the new one`,
  },
)

function urlOf(input: StoreInput): string {
  return input.store ?? process.env['TROUPE_STORE'] ?? ''
}

export const storeTasks: readonly ExtensionTask[] = [migrate, rotateSecret]
