// A line-oriented terminal.
import '@xterm/xterm/css/xterm.css'
import { FitAddon } from '@xterm/addon-fit'
import { Terminal as Xterm } from '@xterm/xterm'
import { useEffect, useEffectEvent, useRef } from 'react'
import { LineEditor } from './line-editor.ts'
import { themeValue } from '../data/theme.ts'
import type { LineContext, LineHandlers } from './line-editor.ts'
import type { ReactNode } from 'react'

export interface TerminalProps extends LineHandlers {
  readonly label: string
  readonly greeting?: string
  /** For output that does not answer a line. May return a cleanup function. */
  readonly onReady?: (terminal: Pick<LineContext, 'write'>) => (() => void) | void
  readonly height?: number | string
}

const theme = {
  background: '#101219',
  foreground: '#e4e7ee',
  red: '#ff8f8f',
  green: '#5fd6a0',
  yellow: '#f0c068',
  blue: '#82b4ff',
  magenta: '#b3adff',
  brightMagenta: '#b3adff',
  cyan: '#62d4dc',
}

export default function Terminal(props: TerminalProps): ReactNode {
  const element = useRef<HTMLDivElement>(null)
  const editor = useRef<LineEditor>(undefined)
  const currentProps = useEffectEvent(() => props)

  useEffect(() => {
    const parent = element.current as HTMLElement
    const screen = new Xterm({
      theme,
      convertEol: true,
      fontFamily: themeValue('mono'),
      fontSize: 13,
      lineHeight: 1.25,
      minimumContrastRatio: 4.5,
      scrollback: 5_000,
    })
    const fit = new FitAddon()
    screen.loadAddon(fit)
    screen.open(parent)
    screen.textarea?.setAttribute('aria-label', props.label)
    fit.fit()
    const lines = new LineEditor(screen, currentProps)
    editor.current = lines
    screen.onData((data) => lines.input(data))
    // Shift-Tab, and Tab on an empty line, move the focus out of the terminal.
    screen.attachCustomKeyEventHandler(
      ({ key, shiftKey }) => key !== 'Tab' || (!shiftKey && lines.line !== ''),
    )
    if (props.greeting !== undefined) lines.write(props.greeting)
    screen.focus()
    const observer = new ResizeObserver(() => fit.fit())
    observer.observe(parent)
    const cleanup = props.onReady?.(lines)
    return () => {
      if (typeof cleanup === 'function') cleanup()
      lines.cancel()
      observer.disconnect()
      screen.dispose()
    }
  }, [])
  useEffect(() => editor.current?.draw(), [props.prompt])

  return (
    <div className="terminal-frame" style={{ background: theme.background }}>
      <div ref={element} style={{ height: props.height ?? 420 }} />
    </div>
  )
}
