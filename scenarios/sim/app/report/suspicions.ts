// Finds what is allowed but often explains a failed check: lost tells, repeated requests, overtaken reads and the like.
import { changesText } from './fields.ts'
import { hasLeft, messageKey, messageText, tookEffect } from './recording.ts'
import type { Change } from './fields.ts'
import type { Handled, Recording, Sent } from './recording.ts'

export interface Suspicion {
  /** Where to look: a file and line, or a step. */
  readonly place: string | undefined
  readonly text: string
  readonly advice: string
  /** The actors that it concerns. */
  readonly actors: readonly string[]
  /** Its events in the history. */
  readonly evidence: readonly (Sent | Handled)[]
  /** From 1, for what correct apps do too, to 3, for what is almost always a mistake. */
  readonly weight: number
}

/** How many earlier messages of an actor are compared with each one. */
const lookBack = 200

type TimeText = (atMs: number) => string

/** The likeliest first, with one for each kind and place. @param concerned the actors that the failed check has read */
export function suspicionsOf(
  recording: Recording,
  concerned: ReadonlySet<string>,
  time: TimeText,
): Suspicion[] {
  const types = new Set(Array.from(concerned, typeOf))
  const rankOf = ({ actors, weight }: Suspicion): number =>
    weight + Math.max(...actors.map((one) => (concerned.has(one) ? 1.5 : Number(types.has(typeOf(one))))))
  const finders = [
    lostTells,
    repeatedEffects,
    repeatedCalls,
    overtakenReads,
    missedTimers,
    unrepeatableHandlers,
    unansweredWrites,
    lostStates,
    thrownErrors,
  ]
  const all = finders
    .flatMap((find) => find(recording, time).toArray())
    .toSorted((a, b) => rankOf(b) - rankOf(a))
  const distinct: Suspicion[] = []
  for (const [first, ...rest] of Map.groupBy(all, ({ place, advice }) => `${place} ${advice}`).values()) {
    const more = rest.length === 0 ? '' : ` (and ${rest.length} more like it)`
    if (first !== undefined) distinct.push({ ...first, text: first.text + more })
  }
  return distinct
}

function typeOf(path: string): string {
  return path.split('/', 1).join('')
}

function* lostTells({ sent, handled, end }: Recording, time: TimeText): Generator<Suspicion> {
  const volatile = new Set(handled.filter(({ actor }) => actor === 'volatile').map(({ to }) => typeOf(to)))
  const handlings = Map.groupBy(handled, (one) => one.sent)
  for (const one of sent) {
    if (one.kind !== 'tell' || !hasLeft(one) || one.atMs >= end.atMs) continue
    const own = handlings.get(one) ?? []
    if (own.some(({ isLost, outcome }) => !isLost && outcome !== 'running')) continue
    const fate =
      own.length === 0 ? 'was never handled' : 'was handled, but its node failed before the change was stored'
    yield {
      place: one.place,
      text: `the tell ${messageText(one)} from ${one.from} to ${one.to} at ${time(one.atMs)} ${fate}`,
      advice:
        'A plain tell can be lost. Send it with { reliable: true } from a durable actor, or ask with retry.',
      actors: [one.to],
      evidence: [...(one.parent ? [one.parent] : []), one, ...own],
      // Such an actor would lose the message with its state anyway.
      weight: volatile.has(typeOf(one.to)) ? 1.5 : 3,
    }
  }
}

function* repeatedEffects({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const requests = sent.filter(({ kind }) => kind === 'command' || kind === 'request')
  const repeats = requests.flatMap((first) => {
    const again = requests.find(
      (one) => one.order > first.order && one.from === first.from && messageKey(one) === messageKey(first),
    )
    return again === undefined || (first.isAnswered && first.kind === 'command')
      ? []
      : [[first, again] as const]
  })
  const isRepeat = (first: Sent, second: Sent): boolean => {
    if (first === second) return first.kind === 'ask'
    if (first.work !== undefined && first.work === second.work)
      return !first.isAnswered || first.attempt !== second.attempt
    const isBetween = ([one, again]: readonly [Sent, Sent]): boolean =>
      one.order < first.order &&
      first.order < again.order &&
      again.order < second.order &&
      second.atMs - again.atMs < 2_000
    return first.place === second.place && !first.parent && !first.isFromTest && repeats.some(isBetween)
  }
  for (const equal of Map.groupBy(handled.filter(tookEffect), messageKey).values())
    for (const [index, second] of equal.entries()) {
      const again = second.sent
      const first =
        again &&
        equal
          .slice(Math.max(0, index - lookBack), index)
          .findLast((one) => one.sent && isRepeat(one.sent, again))
      if (again === undefined || first?.sent === undefined) continue
      const earlier = first.sent.place === again.place ? '' : `, first sent at ${first.sent.place}`
      const key = again.key === undefined ? 'without a key' : 'with another key'
      yield {
        place: again.place,
        text: `${messageText(second)} from ${again.from} took effect twice in ${second.to}, at ${time(first.atMs)} and ${time(second.atMs)}${earlier}. It was repeated ${key}`,
        advice: 'Give every attempt the same idempotencyKey.',
        actors: [second.to],
        evidence: [first.sent, first, again, second],
        weight: 3,
      }
    }
}

function* repeatedCalls({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const calls = sent.filter(
    ({ kind, name, work }) => kind === 'call' && work !== undefined && !/^(GET|HEAD|PUT|DELETE) /.test(name),
  )
  for (const ofWork of Map.groupBy(calls, ({ work }) => work).values())
    for (const [index, again] of ofWork.entries()) {
      const first = ofWork.slice(0, index).findLast((one) => messageKey(one) === messageKey(again))
      if (first === undefined || (first.key !== undefined && first.key === again.key)) continue
      if (first.isAnswered && first.attempt === again.attempt) continue
      const key = again.key === undefined ? 'without an Idempotency-Key' : 'with another key'
      yield {
        place: again.place,
        text: `the outside call ${again.text === '' ? again.name : messageText(again)} of ${again.from} was carried out twice, at ${time(first.atMs)} and ${time(again.atMs)}, ${key}`,
        advice: 'Send the service the same key in every attempt.',
        actors: [again.from],
        evidence: [first, again],
        // The arguments of a function may hold a key.
        weight: again.to === 'service' ? 2 : 3.5,
      }
    }
}

function* overtakenReads({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const own of Map.groupBy(handled, ({ to }) => to).values())
    for (const [index, write] of own.entries()) {
      const { sent } = write
      if (sent?.sequence === undefined || write.isLost || write.outcome !== 'returned') continue
      const earlier = own.slice(Math.max(0, index - lookBack), index)
      const isOwn = (one: Handled): boolean => one.sent?.sequence === sent.sequence
      const read = earlier.findLast(
        (one) => isOwn(one) && one.changes.length === 0 && one.name !== write.name,
      )
      if (read?.sent?.kind !== 'ask' || !read.sent.isAnswered) continue
      const between = earlier.filter((one) => one.order > read.order && tookEffect(one))
      if (!sent.isFromTest && between.some(isOwn)) continue
      const values = new Set(write.payload.values())
      // Two writers that have read the same value write the same value, so the second changes nothing.
      const isSame = (one: Handled): boolean =>
        write.changes.length === 0 && one.name === write.name && one.digest === write.digest
      const written = (one: Handled): readonly Change[] =>
        isSame(one)
          ? one.changes
          : write.changes.filter(({ field }) => one.changes.some((change) => change.field === field))
      const other = between.findLast((one) => written(one).length > 0)
      if (other === undefined) continue
      const overwrites = written(other).some(({ after }) => values.has(after ?? ''))
      // One user's requests need not depend on each other.
      if (!overwrites && (sent.isFromTest || write.changes.length === 0)) continue
      yield {
        place: sent.place,
        text: `${messageText(write)} to ${write.to} at ${time(write.atMs)} is based on ${messageText(read)} at ${time(read.atMs)} (${read.sent.place}), but ${messageText(other)} changed ${changesText(other.changes, 2)} in between`,
        advice: 'Read and write in one handler, or in a transaction.',
        actors: [write.to],
        evidence: [read, other, write],
        weight: overwrites ? 3 : 2,
      }
    }
}

function* missedTimers({ sent, handled, end }: Recording, time: TimeText): Generator<Suspicion> {
  const changes = sent.filter((one) => ['after', 'every', 'cancel'].includes(one.kind) && hasLeft(one))
  const firings = Map.groupBy(
    handled.filter(({ isLost, sent: by }) => !isLost && by === undefined),
    ({ to, name }) => `${to} ${name}`,
  )
  for (const ofTimer of Map.groupBy(changes, ({ to, key }) => `${to} ${key}`).values())
    for (const [index, start] of ofTimer.entries()) {
      const { timer, to, name, place } = start
      if (timer === undefined) continue
      const next = ofTimer[index + 1]
      const own = (firings.get(`${to} ${name}`) ?? []).filter(
        ({ order }) => order > start.order && order < (next?.order ?? Infinity),
      )
      const last = own.at(-1)
      const isDue =
        (start.kind === 'every' || last === undefined) &&
        (last ?? start).atMs + 2 * timer.ms + 2_000 < (next ?? end).atMs
      const suspicion = { place, actors: [to] }
      if (!timer.isDurable && isDue)
        yield {
          ...suspicion,
          text: `the timer "${name}" of ${to}, set at ${time(start.atMs)}, ${last === undefined ? 'never fired' : `did not fire after ${time(last.atMs)}`}`,
          advice: 'It ended with its actor or node. Pass { durable: true }.',
          evidence: [start, ...own.slice(-1)],
          weight: 2.5,
        }
      if (start.kind !== 'every' || !timer.isDurable || timer.catchesUp) continue
      for (const [at, firing] of own.entries()) {
        const before = own[at - 1]
        const gapMs = before === undefined ? firing.atMs - start.atMs : firing.wallMs - before.wallMs
        const skipped = Math.floor(gapMs / timer.ms) - 1
        if (skipped < 1) continue
        yield {
          ...suspicion,
          text: `the timer "${name}" of ${to} skipped ${skipped} of its occurrences before ${time(firing.atMs)}, so its handler${firing.place === undefined ? '' : ` (${firing.place})`} ran once for ${skipped + 1} periods`,
          advice: "Compute from the time that has passed, or pass catchUp: 'each'.",
          evidence: [before ?? start, firing],
          // A handler that has made up for them has made a larger change than usual.
          weight: own.some((other) => other !== firing && stepsOf(other) === stepsOf(firing)) ? 2.5 : 1,
        }
      }
    }
}

/** By how much a message has changed each number. */
function stepsOf({ changes }: Handled): string {
  return changes.map(({ before, after }) => Number(after) - Number(before)).join()
}

/** A message whose change was lost is handled again on the same state, and should then make the same change. */
function* unrepeatableHandlers({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const equal of Map.groupBy(handled, (one) => `${messageKey(one)} ${one.stateBefore}`).values()) {
    const lost = equal.find(({ isLost }) => isLost)
    const again = lost && equal.find(({ order, outcome }) => order > lost.order && outcome !== 'running')
    if (lost === undefined || again === undefined || again.changes.length > 0) continue
    yield {
      place: lost.place,
      text: `${messageText(lost)} changed ${lost.to} at ${time(lost.atMs)}, which a failure undid. Repeated on the same state at ${time(again.atMs)}, it changed nothing`,
      advice: "The handler depends on something outside its state, such as a module's variable.",
      actors: [lost.to],
      evidence: [lost, again],
      weight: 3,
    }
  }
}

/** Work that ends between two of its writes. */
function* unansweredWrites({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const effects = new Map(handled.filter((one) => tookEffect(one) && one.sent).map((one) => [one.sent, one]))
  const asks = sent.filter(
    ({ kind, isFromTest, work }) => kind === 'ask' && !isFromTest && work !== undefined,
  )
  for (const ofWork of Map.groupBy(asks, ({ work }) => work).values())
    for (const [index, one] of ofWork.entries()) {
      if (
        one.isAnswered ||
        ofWork.slice(index + 1).some((later) => later.to === one.to && later.name === one.name)
      )
        continue
      const effect =
        effects.get(one) ?? effects.get(ofWork.slice(0, index).findLast((other) => effects.has(other)))
      if (effect === undefined) continue
      const fate =
        effect.sent === one
          ? 'took effect, but its sender got no reply'
          : `failed after ${messageText(effect)} had changed ${effect.to}`
      yield {
        place: one.place,
        text: `the ask ${messageText(one)} from ${one.from} to ${one.to} at ${time(one.atMs)} ${fate}, and was not repeated`,
        advice: 'The work may be half done. Use a transaction, a workflow or a reliable tell.',
        actors: [one.to, effect.to],
        evidence: [effect, one],
        weight: 2,
      }
    }
}

function* lostStates({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  const volatile = handled.filter(({ actor }) => actor === 'volatile')
  for (const own of Map.groupBy(volatile, ({ to }) => to).values())
    for (const [index, next] of own.entries()) {
      const last = own[index - 1]
      if (last === undefined || last.incarnation === next.incarnation || last.stateAfter === next.stateBefore)
        continue
      const change = own.slice(0, index).findLast(tookEffect)
      if (change === undefined) continue
      yield {
        place: change.place,
        text: `${next.to} lost its state between ${time(last.atMs)} and ${time(next.atMs)}, such as ${changesText(change.changes, 1)}`,
        advice:
          'A plain actor starts afresh after a restart or failover. Use defineEntity for state that must last.',
        actors: [next.to],
        evidence: [change, next],
        weight: 1.5,
      }
    }
}

function* thrownErrors({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const one of handled)
    if (one.outcome === 'threw' && one.actor !== 'built-in')
      yield {
        place: one.place,
        text: `${messageText(one)} threw in ${one.to} at ${time(one.atMs)}: ${one.reply}`,
        advice: one.actor === 'entity' ? 'The message was undone.' : 'The actor has restarted.',
        actors: [one.to],
        evidence: [one],
        weight: one.actor === 'entity' ? 2 : 0.5,
      }
}
