// Tests that thread ids are neither sent to nor accepted from other nodes.
import { expect, test } from 'vitest'
import { IdTranslator, crossesNodeBoundary, isNode } from '../../../transports/link/id-translation.ts'
import { remoteChainMax } from '../../../transports/rpc/remote-origin.ts'

function borderOf(member: number): IdTranslator {
  const border = new IdTranslator()
  border.member = member
  return border
}

const own = borderOf(4)

test('only requests between a thread and another node cross the boundary', () => {
  expect([
    crossesNodeBoundary(0, 2),
    crossesNodeBoundary(-1, -2),
    crossesNodeBoundary(2, -1),
    crossesNodeBoundary(-1, 0),
  ]).toEqual([false, false, true, true])
  expect([isNode(0), isNode(3), isNode(-3)]).toEqual([false, false, true])
})

test('maps threads to this node for peers, and peers to the main thread for workers', () => {
  expect([0, 3, -7].map((one) => own.out(one, -2))).toEqual([-4, -4, -7])
  expect([0, 3, -7].map((one) => own.out(one, 1))).toEqual([0, 3, 0])
})

test('maps the id of this node to the main thread and rejects remote thread ids', () => {
  expect([-4, -7, 0, 3].map((one) => own.in(one))).toEqual([0, -7, undefined, undefined])
})

test('both nodes resolve an id to the same runtime', () => {
  const other = borderOf(9)
  expect(other.in(own.out(3, -9))).toBe(-4)
  expect(other.in(own.out(-9, -9))).toBe(0)
  expect(own.homeOut({ top: 'x', thread: -9, epoch: 5 }, 2)).toEqual({ top: 'x', thread: 0, epoch: 5 })
})

test('translates the runtime ids of a call chain but not its request ids', () => {
  expect(own.chainOut([2, 77, -9, 4], -2)).toEqual([-4, 77, -9, 4])
  expect(borderOf(9).chainIn([-4, 77, -9, 4], -4)).toEqual([-4, 77, 0, 4])
})

test('replaces a thread id from another node with that node', () => {
  expect(own.chainIn([3, 1], -8)).toEqual([-8, 1])
})

test('truncates an overlong remote chain', () => {
  const chain = Array.from({ length: remoteChainMax * 4 }, () => -9)
  expect(own.chainIn(chain, -9)).toHaveLength(remoteChainMax * 2)
})
