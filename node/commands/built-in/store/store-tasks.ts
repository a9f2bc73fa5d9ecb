// The `troupe store` commands: migrate, rotate-secret, token and revoke.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { oldestFormatLevel, requireFormatLevel } from '../../../../runtime/contracts/format-level.ts'
import {
  choice,
  duration,
  file,
  flag,
  nodeName,
  option,
  optionOr,
  repeated,
  text,
} from '../../framework/parameters.ts'
import { readClusterKeys, rotateClusterSecret } from '../../../stores/postgres/cluster-keys.ts'
import { migrateFromStore } from '../../../stores/postgres/store-transfer/leave-store.ts'
import { migrateToStore } from '../../../stores/postgres/store-transfer/migrate.ts'
import { openDatabase } from '../../../stores/postgres/schema.ts'
import { readClusterSecret } from '../../../store-options.ts'
import {
  readFacts,
  revokeNode,
  storeJoinTokens,
  trustedAddresses,
} from '../../../stores/postgres/untrusted/admission.ts'
import { tokenLifeMsBounds } from '../../../cluster/trust/join/token-store.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { AdmissionDeps } from '../../../stores/postgres/untrusted/admission.ts'
import type { MigrationReport } from '../../../stores/postgres/store-transfer/migrate.ts'
import type { Command } from '../../framework/define.ts'

interface StoreInput {
  readonly store: string | undefined
}

const store = option(text('postgres:// URL; default TROUPE_STORE'))

interface MigrateInput extends StoreInput {
  readonly from: readonly string[]
  readonly to: string | undefined
  readonly name: string | undefined
}

const migrate = defineCommand<MigrateInput, MigrationReport>({
  name: 'store migrate',
  summary:
    'Copy a stopped node or cluster into an empty PostgreSQL store, or out of one, and verify the copy.',
  details:
    'It needs TROUPE_CLUSTER_SECRET. The source stays usable, and a failed migration stores nothing. ' +
    'Into a store, it takes the newest in-sync copy of each actor, with snapshots and timers, plus a ' +
    "cluster's named roots and the identity key, in one transaction. It refuses a store that already has a " +
    'cluster, and folders that the council log shows to be incomplete.',
  risk: 'high',
  role: 'admin',
  parameters: {
    from: repeated(option(file('a data, journal or cluster folder; repeatable'))),
    to: option(file('leave PostgreSQL: the data folder to create for a lone node')),
    name: option(nodeName('with --to, the name of that node; default local')),
    store,
  },
  examples: [
    'store migrate --from ./data --store postgres://db/troupe',
    'store migrate --from ./a --from ./b --from ./c',
    'store migrate --to ./data',
  ],
  runsIn: 'offline',
  async run(input, { signal, progress }) {
    const { from, to, name } = input
    if (to === undefined ? name !== undefined : from.length > 0) {
      throw new Fault(
        'argument-invalid',
        'Cannot migrate: --from enters PostgreSQL, and --to and --name leave it',
        {
          hint: 'Pass the options of one direction.',
        },
      )
    }
    const options = { signal, progress, url: urlOf(input), secret: await readClusterSecret(undefined) }
    if (to === undefined) return await migrateToStore({ ...options, folders: from })
    return await migrateFromStore({ ...options, folder: to, name: name ?? 'local' })
  },
  view: {
    print({ nodes, actors, records, roots, rootsToSpawn }, style) {
      const done = `copied and verified ${style.safe(nodes.join(', '))}: actors ${actors}, records ${records}`
      if (rootsToSpawn === undefined) return `${done}, named roots ${roots}`
      if (rootsToSpawn.length === 0) return done
      return `${done}\nThese roots continue when an app or you spawn them: ${style.safe(rootsToSpawn.join(', '))}`
    },
  },
})

interface RotateInput extends StoreInput {
  readonly file: string
  readonly identityKey: boolean
}

const rotateSecret = defineCommand<RotateInput, { readonly store: string }>({
  name: 'store rotate-secret',
  summary: 'Replace the cluster secret and the certificate authority of a stopped cluster.',
  details:
    'TROUPE_CLUSTER_SECRET is the current secret. Users, API tokens and stored secrets stay valid. Untrusted nodes must join again.',
  risk: 'high',
  role: 'admin',
  parameters: {
    file: file('file with the new secret'),
    identityKey: flag('also replace the identity key, which revokes all logins and API tokens'),
    store,
  },
  examples: ['store rotate-secret ./new-secret'],
  runsIn: 'offline',
  async run(input) {
    const secret = await readClusterSecret(undefined)
    const next = await readClusterSecret(undefined, { TROUPE_CLUSTER_SECRET_FILE: input.file })
    await using database = await openDatabase(urlOf(input))
    if (input.identityKey) {
      const { formatLevel } = await readFacts(database)
      requireFormatLevel({ formatLevel }, oldestFormatLevel, 'replace the identity key')
    }
    await database.transaction((query) =>
      rotateClusterSecret({ query, schema: database.schema }, secret, next, {
        replacesAppKey: input.identityKey,
      }),
    )
    return { store: database.address.label }
  },
  view: {
    print: (result, style) =>
      `replaced the secret of ${style.safe(result.store)}; start all nodes with the new one`,
  },
})

interface TokenInput extends StoreInput {
  readonly address: readonly string[]
  readonly kind: 'local' | 'proxy'
  readonly life: number | undefined
}

const token = defineCommand<TokenInput, { readonly token: string; readonly endsAt: string }>({
  name: 'store token',
  summary: 'Create a single-use token with which an untrusted node joins, without database credentials.',
  details: 'It needs TROUPE_CLUSTER_SECRET, and prints only the token. Pass that to "troupe cluster join".',
  risk: 'high',
  role: 'admin',
  parameters: {
    address: repeated(
      option(text('address of a trusted node, such as /ip4/10.0.0.1/tcp/4001; default those of the members')),
    ),
    kind: optionOr(choice('kind of node to admit; default local', ['local', 'proxy'] as const), 'local'),
    life: option(
      duration('token lifetime; default 1h', { min: tokenLifeMsBounds[0], max: tokenLifeMsBounds[1] }),
    ),
    store,
  },
  examples: [
    'store token',
    'store token --kind proxy --address /dns4/troupe.example.com/tcp/4001 --life 10m',
  ],
  runsIn: 'offline',
  run: (input, { clock }) =>
    withCluster(input, clock, async (deps) => {
      const addresses =
        input.address.length > 0 ? input.address : trustedAddresses(await readFacts(deps.database))
      if (addresses.length === 0)
        throw new Fault('address-missing', 'Cannot create a token: the cluster has no running node', {
          hint: 'Start a node, or give its address with --address.',
        })
      const issued = await storeJoinTokens(deps, () => addresses).create({
        kind: input.kind,
        lifeMs: input.life,
      })
      return { token: issued.token, endsAt: new Date(issued.expiresAtMs).toISOString() }
    }),
  view: { print: (result) => result.token },
})

const revoke = defineCommand<StoreInput & { readonly node: string }, { readonly peer: string }>({
  name: 'store revoke',
  summary: 'Revoke an untrusted node, so that the cluster rejects its connections and renewals.',
  details: 'It needs TROUPE_CLUSTER_SECRET. Running nodes apply the revocation within a second.',
  risk: 'high',
  role: 'admin',
  parameters: { node: text('name or peer id'), store },
  examples: ['store revoke laptop'],
  runsIn: 'offline',
  run: (input, { clock }) =>
    withCluster(input, clock, async (deps) => ({
      peer: await revokeNode(deps, input.node, 'by an operator'),
    })),
  view: { print: ({ peer }, style) => `revoked ${style.safe(peer)}` },
})

async function withCluster<T>(
  input: StoreInput,
  clock: Clock,
  run: (deps: AdmissionDeps) => Promise<T>,
): Promise<T> {
  const secret = await readClusterSecret(undefined)
  await using database = await openDatabase(urlOf(input))
  const keys = await readClusterKeys(database, secret)
  if (keys !== undefined) return await run({ database, keys, clock })
  throw new Fault('store-invalid', `Cannot use ${database.address.label}: the store has no cluster`, {
    hint: 'Check the database and the schema in the URL, or start the first node.',
  })
}

function urlOf(input: StoreInput): string {
  return input.store ?? process.env['TROUPE_STORE'] ?? ''
}

export const storeTasks: readonly Command[] = [migrate, rotateSecret, token, revoke]
