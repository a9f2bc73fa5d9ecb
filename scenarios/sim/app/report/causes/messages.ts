// Finds messages and outside calls that were lost, repeated, refused, or based on an outdated read.
import { faultRowOf } from '../../../../../runtime/faults/fault-table.ts'
import { changesText } from '../fields.ts'
import { isId } from '../focus.ts'
import { isSwallowed } from './steps.ts'
import {
  callText,
  declaredRefusal,
  hasLeft,
  isRead,
  messageKey,
  messageText,
  tookEffect,
  wasRefused,
} from '../recording.ts'
import { typeOf } from './suspicion.ts'
import type { Change } from '../fields.ts'
import type { Handled, Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

/** How many earlier messages of an actor are compared with each one. */
const lookBack = 200
/** A message may belong to a request of the same user that began at most this long before it. */
const requestMs = 2_000

export const messageFinders: readonly Finder[] = [
  lostTells,
  unreachedEntities,
  changedRetries,
  repeatedEffects,
  repeatedCalls,
  lostReplies,
  overtakenReads,
  unansweredWrites,
  refusedAsks,
]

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

/** A reliable message waits for good if its receiver's node does not know the type. */
function* unreachedEntities({ sent, handled, end }: Recording, time: TimeText): Generator<Suspicion> {
  const reached = new Set(
    handled.flatMap(({ to, sent: own }) => (own?.isFromCheck === true ? [] : [to, own?.to])),
  )
  for (const one of sent)
    if (one.kind === 'reliable' && hasLeft(one) && one.atMs < end.atMs && !reached.has(one.to))
      yield {
        place: one.place,
        text: `${one.to} has handled nothing, although ${one.from} sent it the reliable message ${messageText(one)} at ${time(one.atMs)}`,
        advice: `Check that the app's "entities" list "${typeOf(one.to)}".`,
        actors: [one.from, one.to],
        evidence: [...(one.parent ? [one.parent] : []), one],
        weight: 2.5,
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
  const users = new Set(sent.filter(({ isFromTest }) => isFromTest).map(({ caller }) => caller))
  const userOf = ({ caller }: Sent): string | undefined =>
    users.has(caller) && caller !== 'anonymous' ? caller : undefined
  const isRepeat = (first: Sent, second: Sent): boolean => {
    if (first === second) return first.kind === 'ask'
    if (first.work !== undefined && first.work === second.work)
      // An expired ask can be handled after its repetition was sent, and the two are then linked in either order.
      return !(first.order < second.order ? first : second).isAnswered || first.attempt !== second.attempt
    const isBetween = ([one, again]: readonly [Sent, Sent]): boolean =>
      [again, first, second].every((other) => userOf(other) === userOf(one)) &&
      one.order < first.order &&
      first.order < again.order &&
      again.order < second.order &&
      second.atMs - again.atMs < requestMs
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
      const key =
        again.key === undefined
          ? 'without a key'
          : again.key === first.sent.key
            ? 'with the same key'
            : 'with another key'
      // A test that repeats a message with an id plays an outside sender, such as a webhook, which the app cannot change.
      const isHandlers = again.isFromTest && again.key === undefined && second.payload.values().some(isId)
      yield {
        place: isHandlers ? second.place : again.place,
        text: `${messageText(second)} from ${again.from} took effect twice in ${second.to}, at ${time(first.atMs)} and ${time(second.atMs)}${earlier}. It was repeated ${key}`,
        advice: isHandlers
          ? 'Let the handler recognize each id that it has applied, or give every attempt the same idempotencyKey.'
          : 'Give every attempt the same idempotencyKey. Call a command with a key or with retry.',
        actors: [second.to],
        evidence: [first.sent, first, again, second],
        wrongChange: second,
        weight: 3,
      }
    }
}

function* repeatedCalls({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const calls = sent.filter(
    ({ kind, name, work, isUndelivered }) =>
      kind === 'call' && !isUndelivered && work !== undefined && !/^(GET|HEAD|PUT|DELETE) /.test(name),
  )
  for (const ofWork of Map.groupBy(calls, ({ work }) => work).values())
    for (const [index, again] of ofWork.entries()) {
      const first = ofWork.slice(0, index).findLast((one) => messageKey(one) === messageKey(again))
      if (first === undefined || (first.key !== undefined && first.key === again.key)) continue
      if (first.isAnswered && first.attempt === again.attempt) continue
      const key = again.key === undefined ? 'without an Idempotency-Key' : 'with another key'
      yield {
        place: again.place,
        text: `the outside call ${callText(again)} of ${again.from} was carried out twice, at ${time(first.atMs)} and ${time(again.atMs)}, ${key}`,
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
        (one) => isOwn(one) && one.changes.length === 0 && one.reply !== '' && one.name !== write.name,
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
        wrongChange: write,
        weight: overwrites ? 3 : 2,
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
        // Its first attempt has done the work.
        one.faultCode === 'key-reused' ||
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

/** Another attempt at the same work sends another payload, because it has read the first one's effect, the time or the like. */
function* changedRetries({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const handlings = new Map(handled.filter(({ isLost }) => !isLost).map((one) => [one.sent, one]))
  const asks = sent.filter(
    ({ kind, isFromTest, work }) => kind === 'ask' && !isFromTest && work !== undefined,
  )
  for (const ofWork of Map.groupBy(asks, ({ work }) => work).values())
    for (const [index, again] of ofWork.entries()) {
      const earlier = ofWork.slice(Math.max(0, index - lookBack), index)
      const alike = earlier.filter(
        ({ to, name, place }) => to === again.to && name === again.name && place === again.place,
      )
      // A loop sends several payloads in one attempt.
      if (alike.some(({ attempt, digest }) => attempt === again.attempt || digest === again.digest)) continue
      const first = alike.findLast((one) => (handlings.get(one)?.changes.length ?? 0) > 0)
      const [effect, second] = [handlings.get(first), handlings.get(again)]
      if (first === undefined || effect === undefined) continue
      if (!wasRefused(again) && (second === undefined || !tookEffect(second))) continue
      const read = handlings.get(earlier.findLast(({ attempt }) => attempt === again.attempt))
      const source =
        read?.sent === undefined
          ? ''
          : `, after ${messageText(read)} (${read.sent.place}) had returned ${read.reply || 'nothing'}`
      yield {
        place: again.place,
        text: `${messageText(first)} from ${first.from} changed ${first.to} at ${time(effect.atMs)}. Its retry at ${time(again.atMs)} sent ${messageText(again)} instead${source}, and ${wasRefused(again) ? `was refused with ${again.faultCode}` : 'took effect too'}`,
        advice:
          'Every attempt must send the same payload. Send the change itself, and let one handler read and write.',
        actors: [again.to],
        evidence: [effect, second ?? again],
        wrongChange: second,
        weight: 3.5,
      }
    }
}

/** The service has done the work, and the app may believe that it has not. */
function* lostReplies({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const calls = sent.filter((one) => one.kind === 'call' && !one.isUndelivered && !isRead(one))
  for (const equal of Map.groupBy(calls, (one) => `${one.from} ${messageKey(one)} ${one.key}`).values()) {
    const last = equal.at(-1)
    if (last === undefined || isSwallowed(last) || equal.some(({ isAnswered }) => isAnswered)) continue
    // A repetition with another key is a cause of its own.
    if (
      calls.some(
        (one) => one.order > last.order && one.work === last.work && messageKey(one) === messageKey(last),
      )
    )
      continue
    yield {
      place: last.place,
      text: `the outside call ${callText(last)} of ${last.from} at ${time(last.atMs)} was carried out, but its reply was lost, and no repetition reached the service`,
      advice: 'A network error is no refusal. Let it reach a retry with the same key, or undo the call.',
      actors: [last.from],
      evidence: [last],
      // A function may only read, or may have thrown on purpose.
      weight: last.to === 'service' ? 1.5 : 3,
    }
  }
}

/** Troupe has refused an ask of the app before any handler ran. */
function* refusedAsks({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const arrived = new Set(handled.map((one) => one.sent))
  for (const one of sent)
    if (
      one.kind === 'ask' &&
      !one.isFromTest &&
      one.step?.isChild !== true &&
      !one.isAnswered &&
      !arrived.has(one) &&
      wasRefused(one) &&
      faultRowOf(one.faultCode ?? '') !== undefined
    )
      yield {
        place: one.place,
        text: `the ask ${messageText(one)} from ${one.from} to ${one.to} at ${time(one.atMs)} was refused with ${one.faultCode}`,
        advice: 'Repeating it does not help. The reference of faults explains the code.',
        actors: [one.to],
        evidence: [one],
        weight: one.faultCode === declaredRefusal ? -1 : 2,
      }
}
