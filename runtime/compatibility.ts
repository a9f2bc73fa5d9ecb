// The defaults in which releases contradict each other. docs/reference/compatibility.md describes the same table.

/** The release whose defaults apply. `current` means `0.4`, also in later releases. */
export type Compatibility = '0.2' | '0.3' | '0.4' | 'current' | '0.5' | '0.6' | '0.7' | '0.8'

/** Oldest first. */
export const compatibilities: readonly Compatibility[] = [
  '0.2',
  '0.3',
  '0.4',
  'current',
  '0.5',
  '0.6',
  '0.7',
  '0.8',
]

/** What new projects pin. */
export const newestCompatibility: Compatibility = '0.8'

/** A behaviour applies `until` a value or `since` a value, including that value. A changed default needs a new row. */
const table = {
  /** Any error of a workflow step means that the step had no effect. Otherwise only a refusal does. */
  stepErrorIsRefusal: { until: '0.2' },
  /** A run whose function returns completes although a step with a compensation has an unknown outcome. */
  completesWithUncertainStep: { until: '0.2' },
  /** A second `flow.child` with the same key and input gets the first child's result instead of `child-conflict`. */
  sharesRepeatedChild: { until: '0.2' },
  /** A query without `allowIncomplete` fails if an entity cannot be indexed, instead of leaving the entity out. */
  failsIncompleteQuery: { until: '0.2' },

  /** A reliable message, a durable timer or a cron occurrence that keeps failing is given up instead of being stuck. */
  givesUpFailingWork: { until: '0.3' },
  /** A workflow can catch the bug of a handler that it asks. A `URIError` or a wrong argument of `flow` fails the run. */
  badInputFailsRun: { until: '0.3' },
  /** A negative delay in a workflow fails with `workflow-invalid` instead of counting as zero. */
  refusesNegativeDelay: { until: '0.3' },
  /** `node.events` and `node.project` give nothing for a definition without events, instead of `filter-invalid`. */
  acceptsEventlessFilter: { until: '0.3' },
  /** An agent's context has at most 60 turns, and by default 60,000 characters. */
  hasShortAgentContext: { until: '0.3' },
  /** An agent shows neither the content of attachments nor the intermediate values of tools. */
  hidesAgentAttachments: { until: '0.3' },
  /** The inspector does not write log entries to disk, and shows them only to administrators. */
  keepsLogsPrivate: { until: '0.3' },
  /** A pipeline takes the names and types of JSON fields from each run alone. */
  infersFieldsPerRun: { until: '0.3' },

  /** An app's fault is an outage only with `details.isTransient`, and not because it has the code of one. */
  appsDeclareOutages: { since: '0.5' },
  /** `startService` keeps the text of a bug from an app's users, as `troupe serve` always does. */
  hidesBugText: { since: '0.5' },
  /** A node that is silent, but does not refuse connections, is removed after 3.5 s instead of 2.8 s. */
  toleratesLongerSilence: { since: '0.5' },
  /** `troupe serve` has a `--stop-timeout` of 25 s, instead of fixed limits of 4 to 10 s, and requests wait for its start. */
  hasStopTimeout: { since: '0.5' },
  /** `troupe serve --store` without `--listen` listens for other nodes on the host of `--http`, instead of loopback. */
  listensBesideHttp: { since: '0.5' },
  /** `healing upgrade` fails and is undone if the release has served no request. Otherwise the incident gets a note. */
  refusesUntriedRelease: { since: '0.5' },
  /** `academy.laptops` defaults to `confined`: a `local` node can send no messages to other nodes' actors. */
  confinesLaptops: { since: '0.5' },
  /** `kill`, `restart`, `why` and `tree` take an app's name for an actor, and policies and audit events see only its path. */
  resolvesNamesFirst: { since: '0.6' },
  /** A room takes messages only from callers with a seat, and an endpoint's `authenticate` is its type's only door. */
  guardsRooms: { since: '0.6' },
  /** `forget` and `erase` end a room's connections, transient state and resources. */
  endsDeletedRooms: { since: '0.6' },
  /** A socket of another protocol keeps its room's resources open, and closes when they end. */
  tiesSocketsToResources: { since: '0.6' },
  /** A watch that a room's `close` has ended tries again, so that a member who is invited again gets it back. */
  reopensClosedWatches: { since: '0.7' },
  /** A request whose token has been replaced, and is no longer valid, fails instead of running with the new token. */
  refusesUnknownAuthors: { since: '0.7' },
  /** A request's trace reaches its messages without a collector too, and is the active context of a registered SDK. */
  activatesTraces: { since: '0.7' },
  /** A request for a pipeline has `full` and `explore` unless it turns them off. */
  generatesFullDefinitions: { since: '0.5' },
  /** A generated pipeline has series, all sheets and its request's time zone. Without `explore`, no value is sent. */
  generatesReports: { since: '0.6' },
  /** `pipeline save` refuses a new key that the rows of the target do not fit. */
  refusesUnfitKeys: { since: '0.6' },
  /** A new pipeline fails on every sign that an API's data is incomplete, and a generated series has `fileColumn`. */
  createsStrictPipelines: { since: '0.7' },
  /** Overlapping or unread files alert in one run, and are only a warning in later runs. */
  alertsOnceOfFiles: { since: '0.7' },
  /** Backups have the files of pipelines and of the academy. */
  backsUpAppFolders: { since: '0.6' },
  /** An overload proposes no node of healing's local provider while that machine's CPU is full. */
  sparesFullMachine: { since: '0.5' },
  /** An entity's message is undone if `index` throws for its result, instead of leaving the entity out of queries. */
  undoesUnindexedChange: { since: '0.5' },
  /** A handler that may be retried stores its asks before they leave, so that a retry with other asks has no second effect. */
  recordsAsks: { since: '0.5' },
  /** A workflow's transaction whose body or handler uses up its time pauses the run like a bug, instead of failing. */
  pausesSlowTransaction: { since: '0.5' },
  /** While `indexVersion` is unchanged, the previous table answers queries until a changed index is built. */
  buildsIndexesOnline: { since: '0.6' },
  /** On PostgreSQL, a query whose statements outlast its `timeoutMs` fails with `query-timeout`, and they are cancelled. */
  limitsQueryStatements: { since: '0.6' },
  /** A node without peers refuses requests that would wait too long for its main thread, as the nodes of a cluster do. */
  loneNodeShedsRequests: { since: '0.5' },
  /** A graph import applies only what has changed in each table, instead of refreshing the graph with all of its rows. */
  tracksGraphTables: { since: '0.5' },
  /** An edge is a bad row if the tables of one graph import disagree about its values or one of its ends. */
  refusesDisputedEdges: { since: '0.6' },
  /** The graph's search also finds the other forms of a Russian word. */
  stemsRussianQueries: { since: '0.7' },
  /** An app's own fault is hidden from its users if its message looks like an error of the engine. */
  hidesFaultsByWording: { since: '0.5', until: '0.5' },

  /** `accepts` parses only a payload from outside the app, and not also one from a trusted node. */
  parsesOnlyExternal: { since: '0.6' },
  /** Faults, an entity's payloads and, in strict mode, all values arrive in the same thread as they do in another. */
  deliversCopies: { since: '0.6' },
  /** The refs to one path are one object in each thread. */
  hasUniqueRefs: { since: '0.6' },
  /** A durable actor applies a copy of each event, and `simulateApp` fails if a state differs from its stored one. */
  keepsStateAsStored: { since: '0.6' },
  /** `upcast` and readers of events get a payload's repeated objects as one, and its missing prototypes as missing. */
  sharesEventObjects: { since: '0.6' },
  /** A room stores the attributes of a connection's caller, instead of keeping them in memory. */
  storesLoginAttributes: { since: '0.6' },
  /** A group entry that one actor makes for another belongs to the cluster, and not to the adding node. */
  sharesGroupEntries: { since: '0.6' },
  /** A child with a `place` restarts where it is, with its mailbox, and its parent's rules also match by class. */
  restartsRemoteChildInPlace: { since: '0.6' },
  /** In an embedded cluster, a projection or an event stream without a `scope` reads the events of all nodes. */
  readsEventsOfAllNodes: { since: '0.6' },
  /** Entities whose timers are due together wake as fast as they finish, instead of 1,000 a second. */
  hurriesDueTimers: { since: '0.6' },
  /** Keys, reliable messages and transactions keep no replaced states either, and an idle entity drops the rest. */
  dropsReplacedStates: { since: '0.6' },
  /** After a start, `/readyz` fails until the cluster's shards and roots have their copies. */
  awaitsCopiesForReadiness: { since: '0.6' },
  /** The shards of a node that stops or fails get no new copies for five minutes, and return to it. */
  holdsPlacement: { since: '0.6' },
  /** A timer deletes the expired keys and replies of an entity without a state. */
  expiresKeysOfDeleted: { since: '0.7' },
  /** The keys of every completed step expire, and not only those of a job's steps. */
  releasesStepKeys: { since: '0.7' },
  /** On PostgreSQL, a new reader with the scope `cluster` follows the journal's positions. */
  readsStoreByPosition: { since: '0.7' },
  /** A node keeps no spare thread, so a lost worker's actors wait for a new one to start. */
  omitsSpareThread: { since: '0.7' },
  /** A cluster that has had three nodes keeps three voters, and acknowledges no write from one disk. */
  keepsFloor: { since: '0.7' },
  /** A journal from a backup never counts as current, even if it is as long as its node last reported. */
  distrustsBackups: { since: '0.7' },
  /** A node that reports hearing nobody, as any does right after a partition, stays as long as a silent one. */
  toleratesBriefPartitions: { since: '0.6' },
  /** A cluster's node has the stop timeout of `troupe serve`, however it was started. */
  hasStopTimeoutInCluster: { since: '0.6' },
  /** A stopping node waits for the moves to and from it, and for a brief partition to heal. */
  drainsThoroughly: { since: '0.6' },
  /** In the `started` hook of any restarted actor, a child's failed start goes to its backoff instead of rejecting. */
  retriesStartsInHooks: { since: '0.7' },
  /** A pool replaces exhausted workers despite an explicit `intensity`, and avoids every worker that is not running. */
  keepsPoolsServing: { since: '0.7' },
  /** An exception in a callback fails the actor that owns the callback, instead of ending the thread. */
  containsCallbackErrors: { since: '0.7' },
  /** A node stops its roots in reverse start order across its threads, and not only within each. */
  ordersStopAcrossThreads: { since: '0.7' },
  /** Under `one-for-one`, the children that an actor has started itself stop concurrently. */
  stopsChildrenTogether: { since: '0.7' },
  /** The `directives` of a child in a supervisor's list apply. */
  appliesListedDirectives: { since: '0.7' },
  /** A cursor stays while an API's records are edited or deleted during each reading, as that of a strict pipeline does. */
  holdsCursorAfterEdits: { since: '0.7' },
  /** A wait for an API's rate limit does not count against an explicit `timeoutMs`, as in a strict pipeline. */
  pausesExplicitTimeouts: { since: '0.7' },
  /** A client's change also stores the text and objects with which its unanswered asks without effect were answered. */
  storesRepliesOfReads: { since: '0.7' },
  /** A state whose factory returns an object without a prototype gains the factory's new entries. */
  addsDictionaryEntries: { since: '0.7' },

  /** A journal whose only fault is a torn last write keeps its copies after a crash. */
  keepsCopiesAfterTornWrite: { since: '0.8' },
  /** A lease above the default adds to the time for which a mirror may lag, so a crashed one is not replaced early. */
  waitsForMirrorRemoval: { since: '0.8' },
  /** An operator's drain and a shrink last through a restart of the node. */
  keepsDrains: { since: '0.8' },
  /** A continuous backup goes on while some roots are unavailable, and a restore takes its newest cut. */
  backsUpWithoutAbsentRoots: { since: '0.8' },
  /** A restored backup of only a journal never counts as current either. */
  distrustsRestoredJournals: { since: '0.8' },
  /** `doctor` fails, instead of warning, if the records of stopped actors lack their copies. */
  failsDoctorOnStoppedActors: { since: '0.8' },
  /** A move aborts `self.signal` before the resources close, as a restart does. */
  abortsSignalBeforeMove: { since: '0.8' },
  /** What a resource's callbacks tell their own actor is dropped once Troupe has begun to close the resource. */
  dropsTellsOfClosingResources: { since: '0.8' },
  /** A resource that is a file's write stream counts as open only once the file is, so a missing folder fails the start. */
  awaitsOpenFiles: { since: '0.8' },
  /** A declared root with a backoff, or its child, retries a failed start while the rest of the node serves. */
  retriesRootStarts: { since: '0.8' },
  /** A request with `retry` waits for an entity whose records newer code has written, instead of failing at once. */
  retriesUntilNewerCode: { since: '0.8' },
  /** A hung handler makes `doctor` fail. */
  failsDoctorOnHungHandler: { since: '0.8' },
  /** An actor that still crashes on a bug after a simulation's faults have ended fails the seed. */
  failsSimulatedCrashLoop: { since: '0.8' },
  /** A scenario in the mode `sim` opens no real connection. */
  guardsSimulatedScenarios: { since: '0.8' },
  /** A transaction's body sees its caller's `AsyncLocalStorage` stores, and actors start from an empty context. */
  isolatesAsyncContext: { since: '0.8' },
  /** A run that would empty its target, or whose source has none of its columns, fails and keeps the last result. */
  keepsLastGoodResult: { since: '0.8' },
  /** A member's proposal sends the notice that a vote on a repair sends. */
  announcesProposals: { since: '0.8' },
  /** A shared child run is cancelled only when the last parent that waits for it gives up. */
  keepsSharedChildren: { since: '0.8' },
  /** A `schedule` that changes nothing is answered at once, also while its job runs. */
  answersUnchangedSchedule: { since: '0.8' },
  /** A picture that is pasted into a note is a node, and so is a removed attachment to which other notes link. */
  storesPicturesAsNodes: { since: '0.8' },
  /** A revision of a pipeline warns of the rows that it replaces only if it cannot compute them again. */
  warnsOnlyOfLostRows: { since: '0.8' },
  /** The validation of a pipeline warns of a schedule that never occurs. */
  warnsOfUnusedSchedule: { since: '0.8' },
  /** The report of a failed simulation begins with the possible causes, and shortens a long failure. */
  beginsReportWithCauses: { since: '0.8' },
  /** Requests start in slices of 2 ms instead of 10, so writes wait less, and busy actors get more of the thread. */
  shortensRequestSlices: { since: '0.8' },
  /** A mirror reads its own copy, under a lease of 200 ms. A read can wait for a commit, and dropping a live replica for the lease. */
  leasesCopies: { since: '0.8' },
  /** After a failover, reads wait until the replicas have the records that the new owner has inherited, instead of at most 1 s. */
  awaitsInheritedRecords: { since: '0.8' },
  /** When no other node stays up, a stopping node refuses the new requests of WebSocket clients that cannot move. */
  refusesStragglersInFullStop: { since: '0.8' },
  /** The records of a per-node actor are mirrored, so that the next node of that name continues from them. */
  mirrorsPerNodeActors: { since: '0.8' },
} as const

/** Which of the defaults that depend on `compatibility` apply. */
export type Behaviour = { readonly [Name in keyof typeof table]: boolean }

interface Span {
  readonly since?: Compatibility
  readonly until?: Compatibility
}

const only = behaviourWith('0.8')

export function behaviourOf(_host: { compatibility(): Compatibility }): Behaviour {
  return only
}

export function unpinnedCompatibility(): Compatibility {
  return '0.8'
}

export function isCompatibility(value: unknown): value is Compatibility {
  return compatibilities.includes(value as Compatibility)
}

/** The spelling that is stored and compared. Release 0.4.0 knows its own value only as `current`. */
export function canonicalCompatibility(value: Compatibility): Compatibility {
  return value === '0.4' ? 'current' : value
}

function behaviourWith(value: Compatibility): Behaviour {
  const applies = ({ since = value, until = value }: Span): boolean =>
    rankOf(since) <= rankOf(value) && rankOf(value) <= rankOf(until)
  const entries = Object.entries(table).map(([name, span]) => [name, applies(span)])
  return Object.freeze(Object.fromEntries(entries) as Behaviour)
}

function rankOf(value: Compatibility): number {
  return compatibilities.indexOf(canonicalCompatibility(value))
}
