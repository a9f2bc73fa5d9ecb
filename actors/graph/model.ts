// The graph's nodes, edges, operations and changes.
export type Properties = Readonly<Record<string, unknown>>

export interface Attachment {
  /** The SHA-256 of the content, in hexadecimal. */
  readonly hash: string
  readonly size: number
}

export interface Edge {
  readonly from: string
  readonly type: string
  readonly to: string
  readonly properties: Properties
}

export interface NodeContent {
  readonly id: string
  readonly type: string
  readonly title: string
  readonly text: string
  /** Assigned tags. Queries also match the `#tags` in the text. */
  readonly tags: readonly string[]
  readonly properties: Properties
  readonly attachments: Readonly<Record<string, Attachment>>
}

export interface GraphNode extends NodeContent {
  /** The version, on this device, that last changed the node. */
  readonly version: number
}

/** Creates or changes a node. Absent fields keep their values. */
export interface PutOperation {
  readonly op: 'put'
  readonly id: string
  readonly type?: string | undefined
  readonly title?: string | undefined
  readonly text?: string | undefined
  readonly tags?: readonly string[] | undefined
  readonly addTags?: readonly string[] | undefined
  readonly removeTags?: readonly string[] | undefined
  /** Merged by name; null removes one. */
  readonly properties?: Properties | undefined
  readonly attachments?: Readonly<Record<string, Attachment | null>> | undefined
  /** The version that was edited. Later edits are merged instead of overwritten. */
  readonly base?: number | undefined
  /** Fails with `version-conflict` unless the node has this version. 0 means that it must not exist. */
  readonly ifVersion?: number | undefined
}

export interface EdgeOperation extends Omit<Edge, 'properties'> {
  readonly op: 'link' | 'unlink'
  readonly properties?: Properties | undefined
}

export type Operation = PutOperation | EdgeOperation | { readonly op: 'delete'; readonly id: string }

/** A link that has come to lead to another node, because that node or the earlier one has changed its names. */
export interface RedirectedLink {
  readonly from: string
  /** As it is written in the note. */
  readonly target: string
  readonly was: string
  readonly now: string
}

export interface Revision {
  readonly version: number
  readonly atMs: number
  /** A user, or `agent:NAME`. */
  readonly author: string
  readonly device: string
}

export interface Change extends Revision {
  readonly nodes: readonly string[]
}

/** Concurrent edits that overlap. All versions are kept until someone chooses one. */
export interface Conflict {
  /** `text`, `front matter`, `content`, `title`, `type`, `property:NAME`, `file:NAME` or `edge:TYPE\tTARGET`. */
  readonly field: string
  /** The contested lines of the text, or the values of another field, where null means removed. */
  readonly versions: readonly unknown[]
}

export interface Difference {
  readonly field: string
  readonly before: unknown
  readonly after: unknown
}
