// Saves a note while it is edited. The browser stores the draft at each keystroke, until the graph has it.
//
// Each draft has its own storage key, so tabs never overwrite each other's text, and the graph merges their saves. A tab
// holds a Web Lock for each of its keys. Other tabs wait for that lock, and so recover a draft when its tab has closed.
import { call } from 'troupe/inspector'
import { mergeText } from '../merge/merge-text.ts'
import type { GraphNode } from '../model.ts'
import type { UpdateResult } from '../store/graph.ts'

export type Values = Pick<GraphNode, 'title' | 'text' | 'tags' | 'properties'>

export interface DraftState {
  readonly id: string
  /** The version that is being edited, and its values. */
  readonly base: number
  readonly original: Values
  readonly values: Values
  /** A save without a response yet. It is repeated unchanged, since a later state would conflict with it. */
  readonly sent?: Values | undefined
  readonly problem?: string | undefined
  /** The browser's storage is full or disabled. */
  readonly isUnstored?: boolean
}

const pauseMs = 500
const longestDelayMs = 3_000
const retryMs = 2_000
/** This tab's drafts, by storage key. */
const drafts = new Map<string, Draft>()

addEventListener('beforeunload', (event) => {
  if (drafts.values().some((draft) => draft.uploads > 0 || (draft.isEdited && draft.state.isUnstored)))
    event.preventDefault()
})

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
const valuesOf = ({ title, text, tags, properties }: Values): Values => ({ title, text, tags, properties })

/** Plain HTTP on a network has no locks. An open tab's draft may then be saved twice, which at worst makes a conflict. */
function withLock(key: string, work: () => unknown): void {
  if (isSecureContext) void navigator.locks.request(key, work)
  else work()
}

/** The drafts of one user of one device. Emits `recovered`. */
export class Drafts extends EventTarget {
  readonly #prefix: string
  /** The draft of a note that was just created, until its editor opens. */
  created: Draft | undefined

  constructor(device: string, user: string) {
    super()
    this.#prefix = `troupe-graph-draft/2 ${JSON.stringify([device, user])} `
  }

  /** Saves the drafts that other pages have left, or leave later. Returns a function that stops watching for new ones. */
  recover(): () => void {
    const awaited = new Set<string>()
    const watch = (key: string | null): void => {
      if (key?.startsWith(this.#prefix) !== true || drafts.has(key) || awaited.has(key)) return
      awaited.add(key)
      withLock(key, () => this.#adopt(key))
    }
    const onStorage = ({ key }: StorageEvent): void => watch(key)
    for (const key of Object.keys(localStorage)) watch(key)
    if (isSecureContext) addEventListener('storage', onStorage)
    return () => removeEventListener('storage', onStorage)
  }

  unsaved(id: string): Draft | undefined {
    return drafts
      .entries()
      .find(([key, draft]) => key.startsWith(this.#prefix) && draft.state.id === id && draft.isEdited)?.[1]
  }

  open(note: GraphNode): Draft {
    const values = valuesOf(note)
    return this.unsaved(note.id) ?? this.#add({ id: note.id, base: note.version, original: values, values })
  }

  #add(state: DraftState): Draft {
    const key = this.#prefix + crypto.getRandomValues(new Uint32Array(3)).join('-')
    withLock(key, () => new Promise(() => {}))
    return new Draft(key, state)
  }

  #adopt(key: string): void {
    const json = localStorage.getItem(key)
    if (json === null) return
    const draft = this.#add(JSON.parse(json) as DraftState)
    // Saving stores the draft under its new key at once. The old entry goes first, to make room.
    localStorage.removeItem(key)
    void draft.save()
    this.dispatchEvent(new Event('recovered'))
  }
}

export class Draft extends EventTarget {
  state: DraftState
  /** The files on their way to the graph. The browser does not store them. */
  uploads = 0
  readonly #key: string
  #timer: number | undefined
  #dueAtMs = Infinity
  #saving: Promise<void> | undefined

  constructor(key: string, state: DraftState) {
    super()
    this.#key = key
    this.state = state
    drafts.set(key, this)
  }

  get isEdited(): boolean {
    return this.state.sent !== undefined || !isSame(this.state.original, this.state.values)
  }

  change(values: Partial<Values>): void {
    this.#set({ values: { ...this.state.values, ...values } })
    this.#dueAtMs = Math.min(this.#dueAtMs, Date.now() + longestDelayMs)
    this.#schedule(Math.min(pauseMs, this.#dueAtMs - Date.now()))
  }

  /** Shows a newer version at once if there is nothing to save. Otherwise the next save merges it. */
  receive(note: GraphNode): void {
    if (note.id === this.state.id && note.version > this.state.base && !this.isEdited)
      this.#continueFrom(this.state.values, note)
  }

  async whileUploading<T>(upload: Promise<T>): Promise<T> {
    this.uploads++
    this.#set({})
    try {
      return await upload
    } finally {
      this.uploads--
      this.#set({})
    }
  }

  discard(): void {
    this.#set({ values: this.state.original, sent: undefined, problem: undefined })
  }

  save(): Promise<void> {
    this.#dueAtMs = Infinity
    return (this.#saving ??= this.#send().finally(() => (this.#saving = undefined)))
  }

  async #send(): Promise<void> {
    if (!this.isEdited) return
    const { id, base, original, values, sent = values } = this.state
    this.#set({ sent })
    try {
      const operations = [{ op: 'put', id, base, ...changesOf(original, sent) }]
      const { changed } = await call<UpdateResult>('graph update', { operations })
      // The edit follows a note that has been renamed meanwhile.
      this.#continueFrom(sent, await call<GraphNode>('graph get', { id: changed.at(-1) ?? id }))
      this.#schedule(pauseMs)
    } catch (error) {
      const { code, message } = error as { code?: string; message: string }
      const isRefused = code?.startsWith('graph-update-') === true
      this.#set({ problem: message, sent: isRefused ? undefined : this.state.sent })
      if (!isRefused) this.#schedule(retryMs)
    }
  }

  /** Applies what was typed since `saved` to the stored note. */
  #continueFrom(saved: Values, note: GraphNode): void {
    const { values } = this.state
    const { title = note.title, addTags, removeTags, properties } = changesOf(saved, values)
    const tags = [...new Set([...note.tags, ...addTags])].filter((tag) => !removeTags.includes(tag))
    const entries = Object.entries({ ...note.properties, ...properties }).filter(
      ([, value]) => value !== null,
    )
    this.#set({
      id: note.id,
      base: note.version,
      original: valuesOf(note),
      values: {
        title,
        text: mergeText(saved.text, values.text, note.text),
        tags,
        properties: Object.fromEntries(entries),
      },
      sent: undefined,
      problem: undefined,
    })
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer)
    this.#timer = window.setTimeout(() => void this.save(), delayMs)
  }

  #set(fields: Partial<DraftState>): void {
    this.state = { ...this.state, ...fields, isUnstored: false }
    try {
      if (this.isEdited) localStorage.setItem(this.#key, JSON.stringify(this.state))
      else localStorage.removeItem(this.#key)
    } catch {
      this.state = { ...this.state, isUnstored: true }
    }
    this.dispatchEvent(new Event('change'))
  }
}

/** Has only what the user changed, so that other edits are kept. */
function changesOf(before: Values, after: Values) {
  const names = Object.keys({ ...before.properties, ...after.properties })
  const changed = names.filter((name) => !isSame(before.properties[name], after.properties[name]))
  return {
    text: after.text,
    title: after.title === before.title ? undefined : after.title,
    addTags: after.tags.filter((tag) => !before.tags.includes(tag)),
    removeTags: before.tags.filter((tag) => !after.tags.includes(tag)),
    properties: Object.fromEntries(changed.map((name) => [name, after.properties[name] ?? null])),
  }
}
