// The tests of a release that fail today on purpose, each with the wrong result that it expects.
// A test is named by its file and the start of its name; a file named alone is not run. The upgrade guide names those that users notice.
type Difference = readonly [test: string, wrongResult: string]

const each = (reason: string, ...tests: string[]) => tests.map((name): Difference => [name, reason])

const formatNumber = "No wrong result: it expects its own release's format number."

/** Tests that describe the release itself, and not what a program can rely on. */
const ofOwnRelease: readonly Difference[] = [
  [
    'test/node/cluster/roots/claims.property.test.ts: claims are linearizable with seed',
    'No wrong result: its model counts a repeated stop as a second release, which its seeds now reach.',
  ],
  ['test/node/journal/log/log-damage.test.ts: identity a newer format is refused', formatNumber],
  ['test/node/backup/backup.test.ts: a backup with a newer format', formatNumber],
  ['test/node/console/json.test.ts: cluster finalize answers', formatNumber],
  ['test/node/cluster/consensus/cluster-version.test.ts: only finalize raises the level', formatNumber],
  [
    'test/actors/gateway/gateway.test.ts: accepts the flags that its hints',
    'No wrong result: it searches the text of the source files.',
  ],
  [
    'test/transports/link/record.test.ts: docs/internals/wire.md has all kinds of records',
    "No wrong result: it compares today's records with its own release's page, and a kind has been added.",
  ],
  [
    'test/hostile/relay-hostile.test.ts: a message policy sees inside the wrappers of a local node',
    'No wrong result: it lists the marks in the internal wrapper of a denied message, which has gained `isExternal`.',
  ],
]

/** Of every release up to 0.6.0. */
const beforeSecondFaults: readonly Difference[] = [
  [
    'test/node/journal/index-unwritable.test.ts: with a file that is too short stops actors',
    'A damaged index stopped actors until a restart, although the log had their records.',
  ],
  [
    'test/node/mirrors/mirrors.test.ts: a stalled replica is dropped only after',
    'A write was acknowledged from one disk, although another node could be the mirror.',
  ],
]

/** Every release up to 0.6.0 lacks `cluster shrink`. */
const commandLists: readonly Difference[] = [
  'test/node/console/json.test.ts: there is a line for each command',
  'test/node/console/json.test.ts: cluster shrink answers',
  'test/node/commands/threads/where.test.ts: covers every command',
].map((name) => [name, "No wrong result: it lists its own release's commands."])

/** Of 0.2.0 and 0.3.0. */
const addedCommands = each(
  'No wrong result: it lists all commands, and some have been added.',
  'test/node/console/json.test.ts: export answers',
  'test/node/console/json.test.ts: migrate answers',
  'test/node/console/json.test.ts: stuck ',
  'test/node/console/parser/completion.test.ts: "  st" is completed',
  'test/node/console/parser/completion.test.ts: without a word the first words',
)

const addedField: Difference = [
  'test/node/journal/commit-codec.test.ts: rejects a body with one field too many',
  'No wrong result: a record has gained that field.',
]

const wrongPlural: Difference = [
  'test/scenarios/chaos/reports.test.ts: reports a failed injection',
  'The summary said "1 faults of 1 kinds".',
]

const pageLayout = "No wrong result: it operates one of Troupe's own pages, whose controls have changed."
const newNoteForm: Difference = [
  'test/actors/graph/explorer.integration.test.ts: imports, searches, pairs',
  pageLayout,
]
const runPage: Difference = [
  'test/actors/pipelines/service.integration.test.ts: uploads, edits, runs and inspects',
  pageLayout,
]
const generationPage: Difference = [
  'test/actors/agents/generation.integration.test.ts: generates and approves in the browser',
  pageLayout,
]
const pageList: Difference = ['test/scenarios/demo.alone.integration.test.ts: seeds every family', pageLayout]

const handoffModel: Difference = [
  'test/runtime/cluster/state/cluster-state.property.integration.test.ts: change events are complete',
  'No wrong result: its model of the internal state takes a shard in handoff for an unbalanced one.',
]

const indexedTitle: Difference = [
  'test/actors/graph/graph.test.ts: stops an expensive query',
  'No wrong result: its query is no longer expensive, because titles are indexed.',
]

const internalsOnly = 'No wrong result: it asserts only an internal function or class, which has changed.'

/** Of 0.2.0's unit tests that import internal modules. */
const internalUnitsOf02: readonly Difference[] = [
  ...each(
    internalsOnly,
    'test/actors/gateway/accounting.test.ts: evicts the least recently used',
    'test/actors/gateway/accounting.test.ts: lets one probe through',
    'test/actors/healing/local-process.test.ts: a child is alive until it exits',
    'test/actors/healing/service-levels.test.ts: reports error-rate',
    'test/actors/identity/credentials.test.ts: agrees with the vectors',
    'test/node/cluster/membership/membership.test.ts: fails a join with "cluster-unreachable"',
    'test/node/cluster/membership/membership.test.ts: reports a rejection immediately',
    'test/node/commands/cluster/canary-policy.test.ts',
    'test/node/http/call-format.test.ts',
    'test/node/threads/direct-send.test.ts: an ask from a worker sees every earlier tell',
    'test/node/threads/heap-monitor.test.ts: a heap at its bound is left alone',
    'test/node/trust/joining.test.ts: bounds the number of tracked addresses',
    'test/node/usage/usage.test.ts: a worker heap gets at most half',
  ),
  ...each(
    'A canary passed although no request had tried it, and a failing one served until the end of the watch.',
    'test/node/cluster/releases/releases.test.ts: a canary gets only its share',
    'test/node/cluster/releases/releases.test.ts: rolls back a canary whose entities fail more often',
    'test/node/commands/views/cluster/cluster-upgrade.test.ts: detects a t',
    'test/node/commands/views/cluster/cluster-upgrade.test.ts: a root that is stopped while it is watched',
    'test/node/commands/views/cluster/cluster-upgrade.test.ts: rolls back newer code',
    'test/node/commands/views/placement/node-moves.test.ts: upgrades a percentage of roots',
    'test/node/commands/views/placement/node-moves.test.ts: rolls back an upgrade by label',
  ),
  [
    'test/actors/gateway/gateway.test.ts: tells only the caller why a provider failed',
    "The gateway reworded a provider's error, so its client did not get the native one.",
  ],
  [
    'test/actors/healing/repairs.test.ts: a breaker lets actors that have only succeeded',
    'A breaker guessed which actors to spare, which harmed working apps. `breakerKey` now declares that.',
  ],
  [
    'test/actors/shared/text.test.ts: every app asks for the encoding',
    'A table of unknown encoding was left out of a graph. It is now kept as a file.',
  ],
  ...each(
    'No wrong result: it poses as a cluster with a node of 0.1.0, which is now refused.',
    'test/node/mirrors/idempotency.test.ts: with 0 workers, keys stay where',
    'test/node/mirrors/idempotency.test.ts: with 1 workers, keys stay where',
  ),
  [
    'test/node/mirrors/in-sync.test.ts: a corrupt journal does not count as a replica, with 0',
    'No wrong result: its seed must hit one record of the log, whose layout has changed.',
  ],
  [
    'test/runtime/durable/reliable.test.ts: a receiver at its sender limit',
    'No wrong result: the limit is gone.',
  ],
  [
    'test/runtime/work/edges.test.ts: a deferred reply waits for the writes',
    'No wrong result: it counts the calls of a reducer, which is now also tried before its event is stored.',
  ],
]

const acceptedDifferences: Readonly<Record<string, readonly Difference[]>> = {
  '0.2.0': [
    ['test/scenarios/demo.integration.test.ts: seeds every family', pageLayout],
    runPage,
    generationPage,
    handoffModel,
    [
      "test/actors/identity/cluster.integration.test.ts: accepts the provider's access tokens",
      "No wrong result: it expects that a provider's user cannot create a personal token, which 0.3.0 added.",
    ],
    [
      'test/actors/identity/cluster.integration.test.ts: an export proves offline',
      'An address that the provider had not verified was trusted, and could grant roles.',
    ],
    ...each(
      'A pipeline that worked on the real source was rejected for a generated input. That is a warning since 0.3.0.',
      'test/actors/agents/generation.integration.test.ts: never votes on or approves code that fails',
      'test/actors/agents/generation.integration.test.ts: names the adversarial input',
    ),
    ...each(
      'Healing added a circuit breaker without consent, which could refuse requests that would have succeeded.',
      'test/actors/healing/outages.integration.test.ts: a thrown error on a new actor each time',
      'test/actors/healing/outages.integration.test.ts: a returned fault on 15 actors',
      'test/actors/healing/outages.integration.test.ts: blames the failing dependency',
    ),
    [
      'test/actors/healing/outages.integration.test.ts: reports handlers that hang on a new actor for each ask',
      'No wrong result: the incident is now named after the requests that expire, and is escalated.',
    ],
    newNoteForm,
    ...beforeSecondFaults,
    ...ofOwnRelease,
    ...commandLists,
    ...addedCommands,
    addedField,
    wrongPlural,
    ...internalUnitsOf02,
    indexedTitle,
    [
      'test/actors/academy/classes.test.ts: an exported avatar continues',
      'An import ran onStart again, which overwrote the imported memory.',
    ],
    [
      'test/actors/agents/conversation.test.ts: keeps approvals over a restart',
      "The model read the staff's reason for a denial, and could repeat it to the customer.",
    ],
    [
      'test/actors/graph/files.test.ts: keeps ambiguous numbers as text',
      'A table in a folder of notes was kept only as its rows, so an export lost the file.',
    ],
    [
      'test/actors/graph/vault.test.ts: another device exports an unedited vault',
      'Attachments were log entries, so a deleted one was never freed. This test copies only the log, without syncing.',
    ],
    [
      'test/actors/healing/harm.test.ts: undoes the growth of a pool',
      'Healing grew a pool without consent, which could overload its dependency.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: a login has the roles',
      'Quotation marks were not escaped in the HTML of login pages.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: a ban suspends the logins',
      '"user list" left out the users of the provider unless they were banned.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: returns to a local path',
      'After the redirect, a browser withheld the session cookie from the first page.',
    ],
    [
      'test/node/http/calls.integration.test.ts',
      'No wrong result: the setup waits until a metric shows that workers serve the connections, which the main thread now does.',
    ],
    [
      'test/node/service/serve.integration.test.ts: init creates an app whose test and command work, and overwrites nothing',
      'No wrong result: it counts the tests of a new project, which has gained one.',
    ],
    [
      'test/runtime/durable/recovery.test.ts: a failing reducer restarts the actor',
      'An event that throws was stored, and its actor could never recover.',
    ],
  ],
  '0.3.0': [
    pageList,
    generationPage,
    runPage,
    [
      'test/actors/agents/upgrade.long.test.ts: 0.2.0 reads all',
      "No wrong result: it compares a conversation's view with that of 0.2.0, and the view has gained fields.",
    ],
    handoffModel,
    newNoteForm,
    [
      'test/node/backup/continuous.integration.test.ts: restores a time with its logins',
      'No wrong result: empty data still cannot continue a backup, and the refusal is worded differently.',
    ],
    ...beforeSecondFaults,
    indexedTitle,
    ...ofOwnRelease,
    addedField,
    ...commandLists,
    ...addedCommands,
    [
      'test/runtime/durable/transaction.test.ts: misuse gets a fault',
      'No wrong result: a transaction had at most 16 entities, and now has up to 100.',
    ],
    wrongPlural,
    [
      'test/actors/graph/vault-files.integration.test.ts: a copy over the same folder reverts nothing',
      'Files that a user had deliberately copied back were overwritten. The folder now pauses and asks.',
    ],
    [
      'test/node/http/mount/mount.integration.test.ts: names a wrong argument',
      'A module that created a client for its page could not be rendered on a server.',
    ],
    [
      'test/scenarios/sim/simulate-app.integration.test.ts: code that cannot be repeated is named',
      'A simulation refused an app that reads the clock.',
    ],
  ],
  '0.4.0': [
    ...each(
      'No wrong result: it expects that an entity cannot be moved to another node, which 0.5.0 added.',
      'test/node/inspector/questions.long.test.ts: shows why an order failed',
      'test/node/inspector/entity-pages.long.test.ts: finds an old change',
    ),
    pageList,
    handoffModel,
    ...beforeSecondFaults,
    ...commandLists,
    indexedTitle,
    ...ofOwnRelease,
    ['test/node/journal/folder-upgrade.test.ts: an app that does not load', formatNumber],
  ],
  '0.5.0': [
    pageList,
    runPage,
    generationPage,
    ['test/actors/agents/analyst.long.test.ts: uploads, generates, revises', pageLayout],
    ...beforeSecondFaults,
    ...commandLists,
    ...ofOwnRelease.filter(([name]) => !name.startsWith('test/transports/link/record')),
    [
      'test/node/live/large-state.test.ts: a view copies only the items',
      'Only a proxy can copy single items of a list, and native code misread the proxies.',
    ],
    ...[
      'test/actors/graph/cluster.alone.integration.test.ts',
      'test/actors/graph/queries/outside.long.test.ts: an import continues from the rows that 0.4.0',
      'test/actors/graph/table-model.integration.test.ts',
      'test/actors/graph/table-rows.test.ts: tables with the same IDs add to one node',
      'test/actors/graph/table-rows.test.ts: a moved folder keeps edits',
      'test/actors/graph/table-rows.test.ts: the column python with',
      'test/actors/graph/table-rows.test.ts: an emptied title, type or text',
      'test/actors/graph/table-values.test.ts: repeated imports keep edits',
    ].map((name): Difference => [
      name,
      "It contradicts 0.4.0, whose rules a new graph has without the setting '0.5'.",
    ]),
    ['test/node/journal/folder-upgrade.test.ts: an app that does not load', formatNumber],
  ],
  '0.6.0': [
    newNoteForm,
    pageList,
    ...beforeSecondFaults,
    ...commandLists,
    ...ofOwnRelease.filter(([name]) => !/^test\/(transports|hostile|node\/backup)\//.test(name)),
    ['test/node/journal/folder-upgrade.test.ts: an app that does not load', formatNumber],
  ],
}

export const acceptedNames = (version: string): string[] =>
  acceptedDifferences[version]!.map(([name]) => name)
