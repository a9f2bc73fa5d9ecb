// Draws a match from its view, and sends the arrow keys.
import { useEffect, useState } from 'react'
import { useEntity, useRoom } from 'troupe/react'
import { field } from '../rules.ts'
import { client } from './client.ts'
import type { ReactNode } from 'react'
import type { Point } from '../rules.ts'

export function Match({ name, onLeave }: { name: string; onLeave: () => void }): ReactNode {
  const [news, setNews] = useState('Use the arrow keys. Only you can see your coin.')
  const { send, status, error } = useRoom(client, 'match', name, {
    onMessage: (text: string) => setNews(text),
  })
  const { value } = useEntity(client, 'match', name)
  const { x, y } = useArrowKeys()
  // Nothing is sent during a reconnection, so the heading is repeated after it.
  useEffect(() => void send('steer', { x, y }), [send, x, y, status])
  return (
    <>
      <header>
        <h2>{name}</h2>
        <p role="status">{status === 'live' ? news : status === 'failed' ? error?.message : 'Connecting…'}</p>
        <button onClick={onLeave}>Leave</button>
      </header>
      <svg viewBox={`0 0 ${field.width} ${field.height}`} role="img" aria-label="The field">
        {value?.coin && <circle className="coin" cx={value.coin.x} cy={value.coin.y} r={8} />}
        {value?.players.map((player) => (
          <g
            key={player.name}
            className={player.isMe ? 'me' : 'other'}
            transform={`translate(${player.x} ${player.y})`}
          >
            <circle r={12} />
            <text y={player.y < 40 ? 28 : -18}>{player.name}</text>
          </g>
        ))}
      </svg>
      <ol aria-label="Scores">
        {value?.scores.map(([player, score]) => (
          <li key={player}>
            {player}: {score}
          </li>
        ))}
      </ol>
    </>
  )
}

function useArrowKeys(): Point {
  const [held, setHeld] = useState<Readonly<Record<string, number>>>({})
  useEffect(() => {
    const listening = new AbortController()
    const note = (event: KeyboardEvent): void => {
      if (!event.key.startsWith('Arrow')) return
      event.preventDefault()
      setHeld((keys) => ({ ...keys, [event.key]: event.type === 'keydown' ? 1 : 0 }))
    }
    addEventListener('keydown', note, listening)
    addEventListener('keyup', note, listening)
    addEventListener('blur', () => setHeld({}), listening)
    return () => listening.abort()
  }, [])
  const { ArrowLeft = 0, ArrowRight = 0, ArrowUp = 0, ArrowDown = 0 } = held
  return { x: ArrowRight - ArrowLeft, y: ArrowDown - ArrowUp }
}
