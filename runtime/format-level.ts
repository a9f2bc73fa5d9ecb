// The format level: the one number that says what a node may store. docs/internals/formats.md lists the formats.
import { Fault } from './fault.ts'

/** The oldest level that this release can write, that of 0.2.0. */
export const oldestFormatLevel = 3
/** The level of this release. A lone node and a new cluster have it, and `cluster finalize` raises a cluster to it. */
export const newestFormatLevel = 10

/**
 * The format level from which each feature of Troupe may store its data. Level 4 came with release 0.3.0, level 5 with
 * 0.4.0, level 6 with 0.5.0, level 7 with 0.6.0, level 8 with 0.7.0, and level 9 with 0.8.0. Compare
 * `node.formatLevel` with an entry, or pass the entry to `requireFormatLevel`.
 */
export const formatLevels = {
  // Cluster
  finalizeCommand: 4,
  growingLeases: 6,
  sickNodeDrain: 6,
  servingHandoffs: 6,
  pinnedShards: 6,
  externalMarks: 7,
  remoteRestarts: 7,
  groupWithdrawals: 7,
  baselines: 7,
  heldPlacement: 7,
  visitorEnds: 7,
  keptHandoffMail: 7,
  queuedStarts: 8,
  releaseQueries: 8,
  carriedWatches: 8,
  carriedPositions: 8,
  ownedGroupEntries: 8,
  redundancy: 8,
  splitCopies: 8,
  returnChecks: 8,
  backupJournals: 8,
  markedRewrites: 8,
  cursorArchives: 8,
  releaseBatches: 8,
  retiredNodes: 9,
  copiesOfStoppedActors: 9,
  mirroredPerNodeActors: 9,

  // Backup
  backupPassphraseChange: 5,
  partialCuts: 9,

  // Durable actors
  initialStates: 4,
  statesInCommits: 4,
  archivedPeers: 4,
  exactHasData: 4,
  revert: 4,
  transactions: 4,
  transactionReservations: 5,
  stepTransactionsByEntity: 5,
  storedConversions: 5,
  briefKeys: 5,
  entityWalk: 5,
  /** Pipelines with entities, DuckDB files, `parent` or the newer HTTP requests, and replicas without some columns. */
  pipelineEntities: 5,
  commitCauses: 5,
  richQueries: 5,
  connections: 6,
  recordedAsks: 6,
  sharedObjectsInEvents: 7,
  seatClosures: 7,
  roomAttributeRequests: 10,
  pipelineRecipients: 6,

  // Workflows and queries
  workflowParentReports: 4,
  workflowRefusedDelays: 6,
  workflowWaitingParents: 9,
  queryContains: 4,
  queryContainsAny: 6,
  ownerChecks: 6,
  atomicIndexRows: 7,
  indexedHandoffs: 7,
  replicaReads: 9,

  // Academy
  academyClassCourses: 4,
  academyLessonExamples: 4,
  academyRemoteGrader: 4,

  // Agents
  agentFiles: 4,
  agentArchivedTurns: 4,
  agentRepeatedApprovals: 4,
  agentReplacedTurns: 5,
  agentStreamedParts: 5,
  agentChildren: 5,
  agentUploads: 5,
  agentDerivedAnswers: 5,
  agentFullDefinitions: 6,

  // Gateway
  gatewayUserBudgets: 4,
  gatewayLinkedResponses: 4,
  gatewayTenantCheck: 4,
  gatewayToolPrices: 4,
  gatewayItemOrigins: 5,
  gatewayResponseDrafts: 5,
  gatewayIdleUsers: 8,

  // Graph
  graphStableFileIds: 4,
  graphPropertyMerge: 5,

  // Healing
  healingProposals: 9,

  // Identity
  identityProviderAccounts: 4,
  identityPages: 4,
  identityKeyChange: 5,

  // Ledger
  ledgerOutboxEvents: 4,
  ledgerTileGroups: 8,

  // Pipelines
  pipelineConnectorOptions: 4,
  pipelineAuditPosition: 4,
  pipelineSupervisedReplicas: 4,
  pipelineReports: 7,
  pipelineSourceOptions: 8,
  pipelineDelivery: 9,
  appFoldersInBackups: 7,
} as const

/**
 * Refuses a feature whose data the previous release could not read, while the cluster may still return to it.
 * @param node a `Node`, or `self.node`
 * @param attempt completes "Cannot …"
 * @throws {Fault} `cluster-unfinalized`
 */
export function requireFormatLevel(
  node: { readonly formatLevel: number },
  level: number,
  attempt: string,
): void {
  if (node.formatLevel >= level) return
  throw new Fault(
    'cluster-unfinalized',
    `Cannot ${attempt} before "troupe cluster finalize": it needs format level ${level}, and the cluster is at ${node.formatLevel}`,
    {
      hint: 'Upgrade every node, then run that command. No node can return to the previous release after it.',
    },
  )
}
