// The rows of the world's tables. Amounts are integers, in millionths of a credit.
import type { Capability, Handler } from '../avatar/protocol.ts'
import type { Lesson } from '../course/lesson.ts'

export interface Quota {
  readonly avatars: number
  /** Per minute. */
  readonly cpuMs: number
  /** Per minute. */
  readonly networkBytes: number
  /** Sandbox memory of each avatar. */
  readonly memoryBytes: number
  readonly storageBytes: number
}

export interface User {
  readonly id: string
  /** How many removed users had this name at enrolment. Default 0. */
  readonly generation?: number
  readonly quota: Partial<Quota>
  readonly lessons: readonly string[]
  readonly mutedUntilMs: number
  /** Otherwise only an administrator can change the mute. */
  readonly isMutedByTeacher?: boolean
  /** The ID of their class. */
  readonly class?: string | undefined
  /** Earned by deliveries. Default 0. */
  readonly points?: number
}

export interface SchoolClass {
  readonly id: string
  readonly name: string
  readonly teacher: string
  readonly code: string
  readonly isPaused: boolean
  /** Its pupils may build the world without the role `developer`. */
  readonly mayBuild?: true | undefined
  /** Absent in a class of 0.2.0, whose default course keeps every lesson of that release. */
  readonly format?: 2
  /** The IDs of the lessons that its teacher chose, in order. Without them it follows the default course. */
  readonly course?: readonly string[] | undefined
  /** Marks its own copies of the shared items. Without it, the class uses the common ones. */
  readonly supply?: string
}

/** A lesson that a teacher added. */
export interface LessonRecord {
  readonly id: string
  readonly owner: string
  /** `api` or the ID of a file. */
  readonly source: string
  readonly spec: Lesson
  /** Who can put it in a course. Absent for files and for lessons of 0.2.0, which all teachers can use. */
  readonly audience?: 'owner' | 'school' | undefined
}

/** A user's draft. */
export interface Work {
  readonly id: string
  readonly user: string
  /** A lesson's ID, or `avatar ID`. */
  readonly subject: string
  readonly code: string
  readonly attempts: number
  /** The feedback of the last attempt, if it failed. */
  readonly error?: string | undefined
  readonly atMs: number
}

export interface CodeVersion {
  readonly version: number
  readonly hash: string
  readonly bytes: number
  readonly handlers: readonly Handler[]
  readonly atMs: number
}

export interface Avatar {
  readonly id: string
  readonly name: string
  readonly owner: string
  readonly location: string
  /** The ID of the node where it should run. */
  readonly node: string
  /** The ID of the node where it was created. */
  readonly origin: string
  /** The hourly price when it arrived. */
  readonly price: number
  /** The highest hourly price that it accepts. */
  readonly budget: number
  readonly isOutOfCredit: boolean
  readonly isPaused: boolean
  readonly capabilities: readonly Capability[]
  readonly versions: readonly CodeVersion[]
  /** 0 before the first deployment. */
  readonly version: number
  readonly activation: number
  /** The activation during which it last moved to another node. */
  readonly movedActivation?: number
  /** The activation that an import started. */
  readonly importedActivation?: number
  /** The name keys of those whom it does not hear. */
  readonly ignored?: readonly string[]
}

export interface Item {
  readonly id: string
  readonly entity: string
  readonly name: string
  /** `avatar ID`, `npc ID` or `location ID`. One field, so an item is always in exactly one place. */
  readonly holder: string
  /** While no avatar carries it, only the class with this supply finds it. */
  readonly supply?: string | undefined
}

/** Its ID is that of the offering avatar, which has one open offer at most. */
export interface Offer {
  readonly id: string
  readonly to: string
  readonly gives: string
  readonly wants: string
  readonly expiresAtMs: number
}

export interface Account {
  readonly id: string
  readonly debits: number
  readonly credits: number
  /** The latest entries, newest first. */
  readonly entries: readonly { atMs: number; other: string; amount: number; memo: string }[]
}

export interface NodeIdentity {
  readonly id: string
  readonly name: string
  readonly kind: string
  readonly address: string
  readonly publicKey: string
}

export interface NodeRecord extends NodeIdentity {
  /** Empty if it belongs to the academy. */
  readonly owner: string
  readonly lastSeenMs: number
  readonly admits: 'everyone' | 'listed'
  /** Admitted besides the owner. */
  readonly users: readonly string[]
  readonly capacity: number
  /** Per avatar and hour. */
  readonly price: number
  readonly capabilities: readonly Capability[]
}

/** A join token whose node has not appeared yet. */
export interface Invitation {
  readonly id: string
  readonly owner: string
  readonly issuer: string
  readonly expiresAtMs: number
  readonly peer?: string
}

/** A removed user's node that has yet to be revoked. Its ID is the node's. */
export interface Closure {
  readonly id: string
  /** The avatars that were on it or on their way to it. */
  readonly avatars: readonly string[]
}

export interface Usage {
  events: number
  cpuMs: number
  networkBytes: number
  /** This and `storageBytes` are current values; the others are totals. */
  memoryBytes: number
  storageBytes: number
}

export interface UsageRecord extends Readonly<Usage> {
  readonly id: string
  readonly user: string
  readonly node: string
  /** Uploaded by the user from a node outside the cluster. */
  readonly isOffline: boolean
}

export const entityTypes = ['location', 'npc', 'item'] as const
export type EntityType = (typeof entityTypes)[number]

export interface EntitySpec {
  readonly format?: 1
  readonly name: string
  readonly description: string
  readonly exits?: Readonly<Record<string, string>>
  readonly node?: string
  readonly open?: boolean
  readonly location?: string
  readonly greeting?: string
  readonly topics?: Readonly<Record<string, string>>
  readonly count?: number
  readonly regrowSeconds?: number
  readonly heldBy?: string
  /** The reward by item name. */
  readonly quests?: Readonly<Record<string, number>>
  readonly script?: string
}

export interface Entity {
  /** `NAME` if it is shared, otherwise `OWNER/NAME`. */
  readonly id: string
  readonly owner: string
  readonly type: EntityType
  readonly spec: EntitySpec
  /** The resolved location of an NPC or item. */
  readonly location?: string | undefined
  /** `npc ID`, if an NPC holds the item's copies. */
  readonly holder?: string | undefined
  /** `starter`, `api` or the ID of a file. */
  readonly source: string
}

export interface EntityFile {
  readonly id: string
  /** Identifies the node and its folder. */
  readonly origin: string
  readonly path: string
  readonly owner: string
  readonly hash: string
  readonly problem?: string
  /** About a file that was accepted. */
}

export interface Publication {
  readonly id: string
  readonly entity: string
  readonly version: number
  readonly owner: string
  readonly type: EntityType
  /** Removed when it is unpublished. The row stays, so that its version is not reused. */
  readonly spec?: EntitySpec | undefined
  readonly atMs: number
}

export interface Report {
  readonly id: string
  readonly reporter: string
  readonly subject: string
  readonly owner: string
  readonly reason: string
  readonly atMs: number
}

/** The result of a request, kept so that a retry after a failover does not apply it twice. */
export interface Receipt {
  readonly id: string
  readonly atMs: number
  readonly result: unknown
}
