// Plays a check back step by step: the nodes, the avatar, its messages and its memory.
import { useEffect, useState } from 'react'
import { Button, t } from 'troupe/inspector'
import { plainError } from './code-editor.tsx'
import { withTranslation } from './world-text.ts'
import type { ReactNode } from 'react'
import type { Frame } from '../course/replay.ts'

const frameMs = 1_200
const labels: Readonly<Record<Frame['kind'], string>> = {
  event: 'Event',
  action: 'Action',
  print: 'Printed',
  state: 'State',
  crash: 'Crash',
  restart: 'Restart',
  move: 'Move',
  passed: 'Checked',
  failed: 'Failed',
}

export function Replay({ frames, onClose }: { frames: readonly Frame[]; onClose: () => void }): ReactNode {
  const [index, setIndex] = useState(0)
  const [isPaused, setPaused] = useState(() => matchMedia('(prefers-reduced-motion: reduce)').matches)
  const last = frames.length - 1
  const isPlaying = !isPaused && index < last
  useEffect(() => {
    const timer = isPlaying ? setTimeout(() => setIndex(index + 1), frameMs) : undefined
    return () => clearTimeout(timer)
  }, [isPlaying, index])
  const frame = frames[index]
  if (frame === undefined) return undefined
  const seek = (to: number): void => {
    setPaused(true)
    setIndex(to)
  }
  const toggle = (): void => {
    setPaused(isPlaying)
    if (index === last) setIndex(0)
  }
  return (
    <section className="replay" aria-label={t('Replay')} data-kind={frame.kind}>
      <Stage frame={frame} nodes={[...new Set(frames.map(({ node }) => node))]} index={index} />
      <p className="replay-step" tabIndex={0} aria-live={isPlaying ? 'off' : 'polite'}>
        <strong>
          {t('{step} at {seconds} s:', { step: t(labels[frame.kind]), seconds: frame.atMs / 1_000 })}
        </strong>{' '}
        {frame.kind === 'print' ? frame.text : plainError(frame.text)}
      </p>
      <p className="replay-state mono" tabIndex={0}>
        memory: {frame.memory}
        <br />
        {t('timers: {timers}; carrying: {items}', {
          timers: frame.timers.join(', ') || t('none'),
          items: frame.inventory.join(', ') || t('nothing'),
        })}
      </p>
      <div className="replay-controls">
        <Button onClick={toggle}>{isPlaying ? t('Pause') : t('Play back')}</Button>
        <Button disabled={index === last} onClick={() => seek(index + 1)}>
          {t('Step')}
        </Button>
        <input
          type="range"
          aria-label={t('Replay position')}
          max={last}
          value={index}
          onChange={({ target }) => seek(Number(target.value))}
        />
        <small>
          {index + 1}/{frames.length}
        </small>
        <Button onClick={onClose}>{t('Close')}</Button>
      </div>
    </section>
  )
}

function Stage({
  frame,
  nodes,
  index,
}: {
  frame: Frame
  nodes: readonly string[]
  index: number
}): ReactNode {
  const { kind, node, other, location, items } = frame
  const place = { width: `${100 / nodes.length}%`, translate: `${100 * nodes.indexOf(node)}%` }
  return (
    <div
      className="replay-stage"
      role="img"
      aria-label={
        kind === 'crash'
          ? t('Your avatar is down on {node}, in {location}', { node, location })
          : t('Your avatar runs on {node}, in {location}', { node, location })
      }
    >
      {nodes.map((name) => (
        <small key={name} className="replay-node" data-here={name === node}>
          {t('node {name}', { name })}
          {name === node && ` · ${[location, ...items].map((id) => withTranslation(id, t)).join(', ')}`}
        </small>
      ))}
      <div className="replay-actors" style={place}>
        <span className="replay-avatar">{kind === 'crash' ? '×_×' : '•‿•'}</span>
        {(kind === 'event' || kind === 'action') && (
          <>
            <span key={index} className="replay-message">
              {kind === 'event' ? '←' : '→'}
            </span>
            {other ?? t('the world')}
          </>
        )}
      </div>
    </div>
  )
}
