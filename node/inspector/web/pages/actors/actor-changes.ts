// Remembers where the map last saw each actor, to point out moves, failovers and restarts.
import { useEffect, useState } from 'react'
import type { ActorPlaces } from '../../../actor-places.ts'

const shownMs = 20_000
/** Longer than a failover, during which an actor is nowhere. */
const rememberedMs = 120_000

export interface ActorChange {
  readonly text: string
  readonly tone: 'info' | 'warn' | 'bad'
  readonly atMs: number
}

interface Sighting {
  readonly node: string
  readonly slot: number
  readonly restarts: number
  readonly atMs: number
  readonly change?: ActorChange | undefined
}

export type Sightings = ReadonlyMap<string, Sighting>

export function useSightings(places: ActorPlaces | undefined): Sightings {
  const [sightings, setSightings] = useState<Sightings>(new Map())
  useEffect(() => {
    const update = (): void => setSightings((known) => withPlaces(known, places ?? {}, Date.now()))
    const timer = setInterval(update, 2_000)
    update()
    return () => clearInterval(timer)
  }, [places])
  return sightings
}

function withPlaces(known: Sightings, places: ActorPlaces, atMs: number): Sightings {
  const next = new Map([...known].filter(([, old]) => atMs - old.atMs < rememberedMs))
  const all = Object.entries(places).flatMap(([node, threads]) =>
    threads.flatMap(({ slot, actors }) =>
      actors.map(({ path, restarts }) => ({ path, node, slot, restarts, atMs })),
    ),
  )
  for (const [path, [now, twin]] of Map.groupBy(all, (one) => one.path)) {
    // During a move, both nodes can report the actor.
    if (now === undefined || twin !== undefined) continue
    const old = known.get(path)
    next.set(path, { ...now, change: old && changeOf(old, now, places) })
  }
  return next
}

function changeOf(
  old: Sighting,
  { node, slot, restarts, atMs }: Sighting,
  places: ActorPlaces,
): ActorChange | undefined {
  if (old.node !== node)
    return places[old.node]?.length
      ? { text: `from ${old.node}`, tone: 'info', atMs }
      : { text: `taken over from ${old.node}`, tone: 'warn', atMs }
  if (old.slot !== slot) return { text: `from thread ${old.slot}`, tone: 'info', atMs }
  if (restarts > old.restarts) return { text: 'restarted', tone: 'bad', atMs }
  return old.change && atMs - old.change.atMs < shownMs ? old.change : undefined
}
