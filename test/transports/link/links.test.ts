// Tests waiting for a link in the link registry.
import { expect, test } from 'vitest'
import { LinkRegistry, linkCallbacksMax } from '../../../transports/link/links.ts'
import type { Link } from '../../../transports/link/link.ts'

function link(thread: number): Link {
  return { thread } as Link
}

test('runs queued callbacks in order on connect, and later ones immediately', () => {
  const links = new LinkRegistry()
  const heard: unknown[] = []
  const one = link(1)
  links.when(1, (found) => void heard.push(['first', found]))
  links.when(1, (found) => void heard.push(['second', found]))
  links.when(2, (found) => void heard.push(['other', found]))
  expect(heard).toEqual([])
  links.set(one)
  links.when(1, (found) => void heard.push(['third', found]))
  expect(heard).toEqual(['first', 'second', 'third'].map((who) => [who, one]))
})

test('passes undefined to current and later callbacks for a lost thread', () => {
  const links = new LinkRegistry()
  const heard: unknown[] = []
  links.when(1, (found) => void heard.push(found))
  links.lose(1)
  links.when(1, (found) => void heard.push(found))
  expect(heard).toEqual([undefined, undefined])
})

test('reconnecting clears the lost state', () => {
  const links = new LinkRegistry()
  const heard: unknown[] = []
  links.lose(-1)
  const again = link(-1)
  links.set(again)
  links.when(-1, (found) => void heard.push(found))
  expect(heard).toEqual([again])
})

test('a replaced link loses its tag, and live links keep theirs when the tags wrap', () => {
  const links = new LinkRegistry()
  const [kept, node, first] = [link(1), link(-1), link(2)]
  for (const one of [kept, node, first, link(2)]) links.set(one)
  expect(links.withTag(first.tag)).toBe(undefined)
  for (let count = 0; count < 600; count++) links.set(link(2))
  expect([links.withTag(kept.tag), links.withTag(node.tag), kept.tag & node.tag]).toEqual([kept, node, 0])
})

test('limits queued callbacks and keeps the oldest', () => {
  const links = new LinkRegistry()
  let early = 0
  let late = 0
  for (let count = 0; count < linkCallbacksMax; count++)
    links.when(1, (found) => (found === undefined ? late++ : early++))
  links.when(1, (found) => (found === undefined ? late++ : early++))
  expect([early, late]).toEqual([0, 1])
  links.set(link(1))
  expect([early, late]).toEqual([linkCallbacksMax, 1])
})
