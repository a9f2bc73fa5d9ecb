// Tests that links and routes follow the membership.
import { expect, test } from 'vitest'
import { MemberLinks } from '../../../../node/cluster/peers/member-links.ts'
import { StateFixture } from '../../../runtime/cluster/state/state-fixture.ts'
import type { MemberLinksDeps } from '../../../../node/cluster/peers/member-links.ts'
import type { PeerConnection } from '../../../../node/cluster/peers/peer-connection.ts'

class Switchboard {
  readonly town = new StateFixture('a', 'b', 'c')
  member = 1
  readonly heard: string[] = []
  router: { home: { thread: number } }[] = []
  readonly bindings: MemberLinks

  constructor() {
    // Omitted members are unused.
    const parts = {
      endpoint: {
        link: (thread: number) => this.heard.push(`link ${thread}`),
        threadLost: (thread: number) => this.heard.push(`lost ${thread}`),
        router: { all: () => this.router },
      },
      directory: {
        watches: {
          nodeLost: (thread: number) => this.heard.push(`gone ${thread}`),
          parted: (thread: number) => this.heard.push(`parted ${thread}`),
        },
      },
      facts: () => this.town.state,
      member: () => this.member,
      connectTo: ({ number }: { readonly number: number }): PeerConnection =>
        ({
          wire: {
            wire: {},
            detachLink: () => undefined,
            requireIndex: (index: number) => this.heard.push(`${number} refers to ${index}`),
          },
          end: () => this.heard.push(`end ${number}`),
        }) as unknown as PeerConnection,
    }
    this.bindings = new MemberLinks(parts as unknown as MemberLinksDeps)
  }

  /** Events since the last call. */
  take(): string[] {
    return this.heard.splice(0)
  }
}

test('creates exactly one link per other member', () => {
  const board = new Switchboard()
  board.bindings.sync()
  board.bindings.sync()
  expect(board.take()).toEqual(['link -2', 'link -3'])
})

test('creates no links before joining', () => {
  const board = new Switchboard()
  board.member = 0
  board.bindings.sync()
  for (const one of board.town.state.members()) board.bindings.begin(one)
  expect([board.take(), board.bindings.members]).toEqual([[], []])
})

test('closes routes, connection and watches once, in that order, when a member ends', () => {
  const board = new Switchboard()
  board.bindings.sync()
  board.take()
  board.town.remove(3)
  board.bindings.sync()
  board.bindings.sync()
  expect(board.take()).toEqual(['lost -3', 'end 3', 'gone -3'])
  expect([board.bindings.members, board.bindings.connection(3)]).toEqual([[2], undefined])
})

test('drops all links on removal and recreates them after rejoining', () => {
  const board = new Switchboard()
  board.bindings.sync()
  board.take()
  board.bindings.dropAll()
  expect(board.take()).toEqual(['end 2', 'parted -2', 'end 3', 'parted -3'])
  board.town.join('a', { uid: 'anew' })
  board.member = board.town.state.memberByName('a')?.number ?? 0
  board.bindings.sync()
  expect(board.take()).toEqual(['link -2', 'link -3'])
})

test('passes the required log index to all links', () => {
  const board = new Switchboard()
  board.bindings.sync()
  board.take()
  board.bindings.requireIndex(12)
  expect(board.take()).toEqual(['2 refers to 12', '3 refers to 12'])
})
