// Finds tasks, stashed messages and transient state that ended with their actor's incarnation.
import { changesText } from '../fields.ts'
import { hasLeft, messageKey, messageText } from '../recording.ts'
import type { Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const lossFinders: readonly Finder[] = [lostTasks, lostStashes, lostTransients]

/** When another incarnation first handles a message, or else the end. */
function noticedMs({ to, order, incarnation }: Sent, { handled, end }: Recording): number {
  return (handled.find((one) => one.to === to && one.order > order && one.incarnation !== incarnation) ?? end)
    .atMs
}

function* lostTasks(recording: Recording, time: TimeText): Generator<Suspicion> {
  const { sent, end } = recording
  const changes = sent.filter((one) => (one.kind === 'task' || one.kind === 'cancel') && hasLeft(one))
  for (const own of Map.groupBy(changes, ({ to }) => to).values())
    for (const [index, one] of own.entries()) {
      if (one.kind !== 'task' || one.isAnswered || one.atMs >= end.atMs || end.alive.has(one.incarnation))
        continue
      // It was cancelled or replaced, or `started` has begun it again.
      const supersedes = (later: Sent): boolean =>
        later.key === one.key || (later.kind === 'task' && later.parent === undefined)
      if (own.slice(index + 1).some(supersedes)) continue
      const task = `the task${one.parent ? ` that ${messageText(one.parent)} started` : ''}`
      yield {
        place: one.place,
        text: `${task} in ${one.to} at ${time(one.atMs)} was under way when its actor moved, restarted or stopped`,
        advice:
          'A task ends with its actor. Start it again in `started`, or use a workflow or a durable timer.',
        actors: [one.to],
        evidence: [...(one.parent ? [one.parent] : []), one],
        loss: { atMs: noticedMs(one, recording), text: `${one.to} has lost ${task} (${one.place})` },
        weight: 2.5,
      }
    }
}

function* lostStashes(recording: Recording, time: TimeText): Generator<Suspicion> {
  const { sent, handled, end } = recording
  const last = new Map(handled.map((one) => [messageKey(one), one]))
  for (const one of sent) {
    if (one.kind !== 'stash' || (last.get(messageKey(one))?.order ?? 0) > one.order) continue
    const isLost = !end.alive.has(one.incarnation)
    yield {
      place: one.place,
      text: `${one.to} stashed ${messageText(one)} at ${time(one.atMs)}, and ${isLost ? 'lost it when it moved, restarted or stopped' : 'never unstashed it'}`,
      advice:
        'A stash is not stored. Keep waiting work in the state of an entity, and unstash on every path.',
      actors: [one.to],
      evidence: [one],
      ...(isLost && {
        loss: {
          atMs: noticedMs(one, recording),
          text: `${one.to} has lost the stashed ${messageText(one)} (${one.place})`,
        },
      }),
      weight: 2.5,
    }
  }
}

function* lostTransients({ handled, end }: Recording, time: TimeText): Generator<Suspicion> {
  const users = handled.filter(({ transient }) => transient !== undefined)
  for (const own of Map.groupBy(users, ({ to }) => to).values())
    for (const [index, last] of own.entries()) {
      const next = own[index + 1]
      if (end.alive.has(last.incarnation) || next?.incarnation === last.incarnation) continue
      // A move takes it along.
      if (next?.transient?.before === last.transient?.after) continue
      const change = own.slice(0, index + 1).findLast(({ transient }) => transient?.changes.length !== 0)
      if (change?.transient === undefined) continue
      const place = change.transient.site.line()
      const example = changesText(change.transient.changes, 1)
      yield {
        place,
        text: `${last.to} ${next ? 'lost' : 'may have lost'} its transient state after ${time(last.atMs)}, such as ${example} by ${messageText(change)}`,
        advice:
          'Transient state is built again after a crash or passivation. Keep what must last in `state`.',
        actors: [last.to],
        evidence: [change],
        ...(next && {
          loss: { atMs: next.atMs, text: `${last.to} has lost its transient state (${place})` },
        }),
        weight: next ? 2 : 0.9,
      }
    }
}
