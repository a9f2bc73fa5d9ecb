// Inverts each row of the compatibility table by itself. The test that is named here must then fail.
import { behaviourOf, newestCompatibility } from '../../runtime/compatibility.ts'
import type { Behaviour } from '../../runtime/compatibility.ts'
import type { Mutant } from './mutant.ts'

/** A file below test/, and a part of the test's name. */
const testsOfRows: Partial<Record<keyof Behaviour, readonly [file: string, name: string]>> = {
  hasShortAgentContext: [
    'compatibility/release-03.integration.test.ts',
    "an agent's context and attachments",
  ],
  hidesAgentAttachments: [
    'compatibility/release-03.integration.test.ts',
    "an agent's context and attachments",
  ],
  keepsLogsPrivate: ['compatibility/release-03.integration.test.ts', "the inspector's logs"],
  hidesBugText: ['compatibility/service-rows.integration.test.ts', "a service hides a bug's text"],
  hasStopTimeout: ['compatibility/service-rows.integration.test.ts', 'a request waits for the start'],
  loneNodeShedsRequests: ['compatibility/service-rows.integration.test.ts', 'a lone node may refuse'],
  activatesTraces: ['compatibility/service-rows.integration.test.ts', 'without a collector'],
  refusesUnfitKeys: [
    'compatibility/service-rows.integration.test.ts',
    'a new key that the stored rows do not fit',
  ],
  confinesLaptops: ['compatibility/app-rows.test.ts', 'laptops are confined by default'],
  sparesFullMachine: ['compatibility/app-rows.test.ts', 'a machine without spare CPU is full'],
  refusesUntriedRelease: ['compatibility/app-rows.test.ts', 'a release that has served no request'],
  awaitsCopiesForReadiness: ['node/cluster/mirrors/catch-up/initial-copies.test.ts', '/readyz answers'],
  holdsPlacement: [
    'node/cluster/mirrors/catch-up/restart-cost.slow.test.ts',
    'a restart, a failover and a release visit no more entities',
  ],
  buildsIndexesOnline: [
    'node/features/queries/tickets/releases.integration.test.ts',
    'old queries stay exact through a build and a rollback, if the index has the initial state',
  ],
  limitsQueryStatements: [
    'node/features/queries/tickets/routine.long.test.ts',
    'a blocked query fails in time',
  ],
  tiesSocketsToResources: [
    'node/features/rooms/lifetimes.test.ts',
    'a socket lasts exactly as long as its session',
  ],
  storesLoginAttributes: ['node/features/rooms/lifetimes.test.ts', "a room stores a caller's attributes"],
  hasUniqueRefs: ['compatibility/release-05.test.ts', 'two refs to one path'],
  keepsStateAsStored: ['compatibility/release-05.test.ts', 'a change of an event after'],
  generatesReports: ['actors/agents/reports.integration.test.ts', 'each sheet is a table'],
  stepErrorIsRefusal: [
    'compatibility/setting.test.ts',
    'a run on a worker with the case "error" under 0.2 is failed',
  ],
  completesWithUncertainStep: [
    'compatibility/setting.test.ts',
    'a run on a worker with the case "timeout" under 0.2 is completed',
  ],
  sharesRepeatedChild: [
    'compatibility/setting.test.ts',
    'a run on a worker with the case "child" under 0.2 is completed',
  ],
  failsIncompleteQuery: [
    'compatibility/setting.test.ts',
    'under 0.2, allowIncomplete undefined counts index-incomplete',
  ],
  givesUpFailingWork: [
    'node/features/rooms/connections.slow.test.ts',
    'a bug in disconnected is stuck work, and forget keeps the connections',
  ],
  badInputFailsRun: [
    'runtime/durable/transaction.test.ts',
    'with compatibility 0.5, a run waits for the fix of a transaction whose handler hangs',
  ],
  refusesNegativeDelay: ['compatibility/release-03.test.ts', 'bad input in a sleep gives workflow-invalid'],
  acceptsEventlessFilter: ['compatibility/release-03.test.ts', 'the events of an entity that has none'],
  infersFieldsPerRun: [
    'compatibility/release-03.test.ts',
    'with 0.3, a pipeline reads numbers in strings and ignores the case of fields',
  ],
  appsDeclareOutages: ['compatibility/release-03.test.ts', 'is stored, and yields to the operator'],
  toleratesLongerSilence: [
    'node/cluster/membership/leases.test.ts',
    'embedded, compatibility 0.5: a pause of 3200 ms removes no node',
  ],
  listensBesideHttp: [
    'node/service/hosting.test.ts',
    'under 0.5 with HTTP on 0.0.0.0, other nodes connect to /ip4/0.0.0.0/tcp/0',
  ],
  resolvesNamesFirst: [
    'node/apps/other-names.slow.test.ts',
    'with 0.6, info resolves a name once, and the policy sees only the path',
  ],
  guardsRooms: [
    'node/cluster/membership/visit.test.ts',
    "a visitor's compatibility applies only to itself, whereas a member's is stored",
  ],
  endsDeletedRooms: [
    'node/features/rooms/connections.slow.test.ts',
    'a bug in disconnected is stuck work, and forget keeps the connections',
  ],
  reopensClosedWatches: [
    'node/features/rooms/connections.slow.test.ts',
    'after a close, the client gets nothing more on any channel and does not return',
  ],
  refusesUnknownAuthors: [
    'node/client/bad-link.integration.test.ts',
    'an ask whose expired token is replaced at once',
  ],
  createsStrictPipelines: [
    'actors/pipelines/completeness/apis.integration.test.ts',
    'fails a pipeline that was created strict',
  ],
  alertsOnceOfFiles: [
    'actors/pipelines/completeness/lenient.integration.test.ts',
    'files that are known to overlap',
  ],
  backsUpAppFolders: [
    'actors/agents/reports.integration.test.ts',
    'a backup and its restore say what they leave out',
  ],
  undoesUnindexedChange: [
    'compatibility/setting.test.ts',
    'under 0.2, allowIncomplete undefined counts index-incomplete',
  ],
  recordsAsks: [
    'runtime/durable/changed-retries.test.ts',
    'a retry with another receiver is stuck, and names the line and the remedy',
  ],
  pausesSlowTransaction: [
    'runtime/durable/transaction.test.ts',
    'a workflow does not repeat a transaction whose handler hangs',
  ],
  tracksGraphTables: [
    'actors/graph/table-rows.slow.test.ts',
    'tables with the same IDs add to one node, and an emptied cell removes only its own value',
  ],
  refusesDisputedEdges: [
    'actors/graph/table-types.test.ts',
    'with the compatibility undefined, another type replaces the edges of a table',
  ],
  stemsRussianQueries: ['actors/graph/russian.test.ts', 'finds Russian words with compatibility 0.6'],
  hidesFaultsByWording: [
    'node/server/http/bug-text.integration.test.ts',
    "the mark tells an app's own text from a bug's",
  ],
  parsesOnlyExternal: [
    'runtime/work/handler-api.test.ts',
    'accepts applies to a remote payload that was queued during a move',
  ],
  deliversCopies: [
    'node/console/inspect-commands.test.ts',
    "tail streams a subtree's retained and live events up to its limit",
  ],
  sharesEventObjects: [
    'compatibility/release-05.test.ts',
    'with 0.5, an upcast of a repeated line gives 800',
  ],
  sharesGroupEntries: [
    'compatibility/release-05.test.ts',
    'with 0.5, the gateways leave ["user/both"] online',
  ],
  restartsRemoteChildInPlace: [
    'node/cluster/roots/remote-children.test.ts',
    'with 0.5, keeps supervising after parent and child move to other nodes',
  ],
  readsEventsOfAllNodes: [
    'node/features/projections/deleted-actors.test.ts',
    'a projection counts reused keys once through crashes, and keeps no dead cursor (seed 1)',
  ],
  hurriesDueTimers: ['node/hosting/entities/many-timers.slow.test.ts', 'a burst delays no later timer'],
  dropsReplacedStates: [
    'node/hosting/entities/many-timers.slow.test.ts',
    'with 0.5, idle entities with many timers and keys keep 9 states',
  ],
  expiresKeysOfDeleted: [
    'node/features/projections/deleted-actors.test.ts',
    'replies that were forgotten under 0.7 expire only under 0.7 (then 0.7, 1 keys)',
  ],
  releasesStepKeys: [
    'node/features/projections/deleted-actors.test.ts',
    'steps that end together release their keys in few writes, and the replies expire',
  ],
  readsStoreByPosition: ['node/stores/postgres/age.long.test.ts', 'resumes without a cursor for each actor'],
  omitsSpareThread: [
    'node/commands/threads/moves-and-losses.test.ts',
    '"threads" says which thread is silent, and lists the others at once',
  ],
  keepsFloor: [
    'node/cluster/mirrors/in-sync/second-faults.integration.test.ts',
    'holds a write back while only one journal is up',
  ],
  distrustsBackups: ['node/cluster/mirrors/absent-data.test.ts', 'a node that isFromBackup'],
  toleratesBriefPartitions: [
    'node/cluster/membership/brief-partition.test.ts',
    'embedded: a keeps its mailboxes through a cut of 3000 ms (drop)',
  ],
  hasStopTimeoutInCluster: [
    'node/cluster/shutdown/default-timeout.test.ts',
    'a mailbox behind a slow handler moves',
  ],
  drainsThoroughly: [
    'node/cluster/moves/drain.test.ts',
    'a node whose others have died a moment ago stops immediately without draining',
  ],
  retriesStartsInHooks: [
    'supervisors/outage/trees.test.ts',
    'keeps its start order, states and mail while it waits and moves',
  ],
  keepsPoolsServing: [
    'supervisors/outage/trees.test.ts',
    'with 0.6 and {"intensity":3}, a failing worker is stopped',
  ],
  containsCallbackErrors: [
    'node/hosting/threads/recovery/stray-errors.integration.test.ts',
    'a throwing callback restarts only its actor',
  ],
  ordersStopAcrossThreads: [
    'supervisors/outage/stops.test.ts',
    'with 3 threads, stopping hooks reach older roots through idle ones',
  ],
  stopsChildrenTogether: [
    'supervisors/outage/stops.test.ts',
    'with 0.6, 45 of 1,000 dynamic children clean up',
  ],
  appliesListedDirectives: [
    'supervisors/outage/trees.test.ts',
    "with 0.6, a listed child's rule leaves a count of 1 after a move",
  ],
  holdsCursorAfterEdits: [
    'actors/pipelines/completeness/lenient.integration.test.ts',
    'edits during each reading hold the cursor',
  ],
  pausesExplicitTimeouts: [
    'actors/pipelines/completeness/lenient.integration.test.ts',
    'a run whose quota returns after its timeout',
  ],
  storesRepliesOfReads: ['node/client/refused-order.test.ts', 'a change stores the text of an earlier read'],
  addsDictionaryEntries: [
    'runtime/durable/state-fields.test.ts',
    'a dictionary never gets a deleted entry back',
  ],
  keepsCopiesAfterTornWrite: [
    'node/cluster/mirrors/torn-tail.test.ts',
    'two nodes serve everything after a torn write',
  ],
  waitsForMirrorRemoval: [
    'node/cluster/mirrors/torn-tail.test.ts',
    'a crashed mirror gets only what it missed',
  ],
  keepsLastGoodResult: [
    'actors/pipelines/completeness/last-good-result.integration.test.ts',
    'an empty source does not empty',
  ],
  announcesProposals: [
    'actors/healing/proposal-alerts.integration.test.ts',
    "announces a member's proposal once",
  ],
  keepsDrains: [
    'node/cluster/membership/kept-drain.test.ts',
    'outlasts a lost lease, and a restart leaves the node',
  ],
  backsUpWithoutAbsentRoots: [
    'node/cluster/mirrors/absent-data.test.ts',
    "a cut without a node's per-node actor",
  ],
  distrustsRestoredJournals: ['node/cluster/mirrors/absent-data.test.ts', 'a node that isFromJournalBackup'],
  mirrorsPerNodeActors: ['node/cluster/mirrors/per-node-actors.test.ts', 'a per-node actor has'],
  failsDoctorOnStoppedActors: [
    'node/cluster/mirrors/absent-data.test.ts',
    'a stopped actor without a live copy',
  ],
  dropsTellsOfClosingResources: [
    'runtime/lifecycle/closing-resources.test.ts',
    'with 0.8, 1 of the tells around a restart arrive',
  ],
  failsDoctorOnHungHandler: [
    'node/inspector/trouble.test.ts',
    'with 0.8, a hung handler is a problem for doctor',
  ],
  keepsSharedChildren: [
    'node/features/workflows/children.test.ts',
    'a shared child lasts until its last parent gives up',
  ],
  answersUnchangedSchedule: [
    'node/features/patterns/cron.test.ts',
    'a repeated schedule beside its running job',
  ],
  abortsSignalBeforeMove: [
    'runtime/lifecycle/closing-resources.test.ts',
    'a move that fails shows the signal',
  ],
  awaitsOpenFiles: ['runtime/lifecycle/closing-resources.test.ts', 'an actor whose file cannot open'],
  retriesRootStarts: ['node/apps/root-retries.test.ts', 'actor retries, and doctor names it meanwhile'],
  failsSimulatedCrashLoop: ['scenarios/sim/reports.integration.test.ts', 'a crash loop'],
  guardsSimulatedScenarios: [
    'scenarios/sim/tcp.integration.test.ts',
    'a simulated scenario opens no real connection',
  ],
  isolatesAsyncContext: [
    'runtime/caller-context.test.ts',
    "a transaction's body sees its own caller's stores",
  ],
  retriesUntilNewerCode: [
    'node/cluster/releases/newer-records.integration.test.ts',
    'waits for the only node',
  ],
  storesPicturesAsNodes: ['actors/graph/moved-attachments.integration.test.ts', 'outlasts its first note'],
  warnsOnlyOfLostRows: ['actors/pipelines/review.integration.test.ts', 'a revision that replaces rows'],
  warnsOfUnusedSchedule: ['actors/pipelines/definition.test.ts', 'the schedule'],
  beginsReportWithCauses: ['scenarios/sim/reports.integration.test.ts', 'a write after an overtaken read'],
  generatesFullDefinitions: ['actors/agents/loop.integration.test.ts', 'repairs a query from its real error'],
  shortensRequestSlices: ['node/server/http/limits/request-slices.test.ts', 'a burst starts in slices'],
  leasesCopies: ['node/features/queries/replica-reads/read-leases.integration.test.ts', 'ten reads by key'],
  awaitsInheritedRecords: [
    'node/features/queries/replica-reads/inherited-records.integration.test.ts',
    'a stalled replica',
  ],
  refusesStragglersInFullStop: [
    'scenarios/sim/full-stop.integration.test.ts',
    'a busy client does not prolong',
  ],
}

const rows = Object.keys(behaviourOf({ compatibility: () => newestCompatibility })) as (keyof Behaviour)[]

/** A row without a test has an empty list, and counts as missed. */
export const rowMutants: readonly Mutant[] = rows.map((row) => {
  const [file, testName] = testsOfRows[row] ?? []
  return {
    name: row,
    file: 'runtime/compatibility.ts',
    find: '[name, applies(span)]',
    plant: `[name, applies(span) !== (name === '${row}')]`,
    tests: file === undefined ? [] : [`test/${file}`],
    testName,
  }
})
