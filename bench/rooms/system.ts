// What the benchmark needs of each system that it measures.
import type { Doc } from 'yjs'
import type { Servers } from '../e2e/servers.ts'

export interface Visit {
  /** `HOST:PORT`. */
  readonly address: string
  readonly kind: 'game' | 'chat' | 'editor'
  readonly room: string
  readonly user: string
  /** Called for each update that the client gets. */
  got(this: void, update: unknown): void
}

export type Send = (value: unknown) => void

export interface System {
  /** Starts the server in this process, and returns its port. */
  serve(data: string): Promise<number>
  /** If `serve` started other processes instead. Only their CPU time is measured. */
  processes?(): Servers | undefined
  /** Connects one client. */
  join(visit: Visit): Promise<Send>
}

export const host = '127.0.0.1'
export const gameRooms = 10

/** Each character that another client has typed is one update. */
export function typist(doc: Doc, got: Visit['got']): Send {
  const text = doc.getText()
  text.observe(({ delta }, { local }) => {
    if (local) return
    for (const { insert } of delta)
      if (typeof insert === 'string') for (const character of insert) got(character)
  })
  return (key) => text.insert(text.length, key as string)
}
