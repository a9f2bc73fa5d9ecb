// Two players chase their coins while nodes and sockets fail. No score that a player has seen may be lost.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulateApp } from 'troupe/testing'
import { app } from './app.ts'

void test('scores survive failures', () =>
  simulateApp(app, {
    seeds: 2,
    async workload({ as, sleep }) {
      const play = async (name: string): Promise<void> => {
        const match = as(name).entity('match', 'final')
        using seat = match.presence()
        using watch = match.watch()
        for (let best = 0; best < 5; await sleep(100)) {
          const { players, coin, scores } = watch.state.value ?? {}
          const me = players?.find(({ isMe }) => isMe)
          if (!me || !coin) continue
          const score = new Map(scores).get(name) ?? 0
          assert.ok(score >= best, `${name}'s score has fallen from ${best} to ${score}`)
          best = score
          seat.send('steer', { x: towards(coin.x - me.x), y: towards(coin.y - me.y) })
        }
      }
      await Promise.all(['ada', 'bob'].map(play))
    },
  }))

function towards(distance: number): number {
  return Math.abs(distance) < 15 ? 0 : Math.sign(distance)
}
