// Renders a note with its links, embeds, tasks, footnotes and maths.
import footnotes from 'marked-footnote'
import { useEffect, useRef } from 'react'
import { call, toast, useSession, useUrlState } from 'troupe/inspector'
import { renderTokens } from '../../shared/web/markdown.tsx'
import {
  findAnchor,
  findTasks,
  isPicture,
  parseLocalLink,
  parseMarkdown,
  parseWikiLink,
  sectionOf,
  toggleTask,
} from '../markup.ts'
import { renderFormula } from './formula.ts'
import { maths } from '../maths.ts'
import { replaceConflicts } from '../merge/conflict-markers.ts'
import { NoteLink, useLive } from './parts.tsx'
import { EmbeddedImage } from './attachments.tsx'
import type { Token, Tokens } from 'marked'
import type { ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { WikiLink } from '../markup.ts'

/** A longer formula may have to be scrolled, so the keyboard can reach it. */
const shortFormulaLength = 30

/** A note, with what rendering it needs. */
interface Shown extends NoteView {
  readonly tasks: readonly Tokens.Generic[]
  readonly isEditable: boolean
  /** An embedded note shows its own embeds as links, so that notes may embed each other. */
  readonly isEmbedded: boolean
}

export function Markdown({ note, embedding }: { note: NoteView; embedding?: WikiLink }): ReactNode {
  const text = replaceConflicts(
    note.text,
    (versions) =>
      versions
        .map((version, index) => `\n**Conflicting version ${index + 1}**\n\n${version || '(removed)\n'}`)
        .join('') + '\n**End of conflict**\n\n',
  )
  const tokens = parseNote(text)
  const isEditable = useSession().can('graph-editor') && text === note.text
  const shown = { ...note, tasks: findTasks(tokens), isEditable, isEmbedded: embedding !== undefined }
  return (
    <div className="markdown note-text" dir="auto">
      {embedding === undefined ? (
        <AnchoredBlocks tokens={tokens} note={shown} />
      ) : (
        renderAll(embedding.heading === undefined ? tokens : sectionOf(tokens, embedding.heading), shown)
      )}
      {embedding?.heading === undefined && renderFootnotes(tokens[0], shown)}
    </div>
  )
}

/** Scrolls to the heading or block that the address names. */
function AnchoredBlocks({ tokens, note }: { tokens: readonly Token[]; note: Shown }): ReactNode {
  const [heading] = useUrlState('heading')
  const anchor = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const scroll = (): void => anchor.current?.scrollIntoView()
    // A second click on a link does not change the address.
    const scrollAgain = ({ target }: MouseEvent): void => {
      if ((target as Element).closest('a')?.href === location.href) scroll()
    }
    const frame = requestAnimationFrame(scroll)
    document.addEventListener('click', scrollAgain)
    return () => {
      cancelAnimationFrame(frame)
      document.removeEventListener('click', scrollAgain)
    }
  }, [heading])
  const index = heading === '' ? -1 : findAnchor(tokens, heading)
  if (index < 0) return renderAll(tokens, note)
  return (
    <>
      {renderAll(tokens.slice(0, index), note)}
      <div ref={anchor} className="markdown note-anchor">
        {renderAll(tokens.slice(index), note)}
      </div>
    </>
  )
}

/** The footnote extension has state, so each text gets its own. */
function parseNote(text: string): Token[] {
  return parseMarkdown(text, [footnotes(), maths])
}

function renderAll(tokens: readonly Tokens.Generic[], note: Shown): ReactNode {
  return renderTokens(tokens, (token, children) => render(token, children, note))
}

function renderFootnotes(list: Tokens.Generic | undefined, note: Shown): ReactNode {
  const items = list?.type === 'footnotes' ? (list['items'] as { content: Token[] }[]) : []
  if (items.length === 0) return undefined
  return (
    <ol className="note-footnotes" aria-label="Footnotes">
      {items.map(({ content }, index) => (
        <li key={index}>{renderAll(content, note)}</li>
      ))}
    </ol>
  )
}

function render(token: Tokens.Generic, children: ReactNode, note: Shown): ReactNode {
  const { type, raw } = token
  switch (type) {
    case 'comment':
    case 'footnotes':
      return null
    case 'footnote':
      return (token['refs'] as unknown[]).length > 0 ? null : <p>{raw}</p>
    case 'footnoteRef':
      return <sup>{String(token['id'])}</sup>
    case 'highlight':
      return <mark>{children}</mark>
    case 'maths': {
      const displayMode = token['displayMode'] === true
      return (
        <span
          className="note-maths"
          tabIndex={displayMode || raw.length > shortFormulaLength ? 0 : undefined}
          ref={(element) => void (element && renderFormula(String(token['text']), element, displayMode))}
        />
      )
    }
    case 'table':
      return (
        <div className="note-table" tabIndex={0}>
          {renderTokens([token], (inner, content) =>
            inner === token ? undefined : render(inner, content, note),
          )}
        </div>
      )
    case 'checkbox':
      return renderTask(token, note)
    case 'callout':
      return (
        <div className="note-callout" data-kind={String(token['kind']).toLowerCase()}>
          {children}
        </div>
      )
    case 'wikilink': {
      const link = parseWikiLink(String(token['text']))
      return renderLink(link, link.alias ?? String(token['text']), raw.startsWith('!'), note)
    }
    case 'link':
    case 'image': {
      const { href } = token as Tokens.Link
      const link = parseLocalLink(href)
      return link && renderLink(link, children, type === 'image', note)
    }
    default:
      return undefined
  }
}

function renderTask(token: Tokens.Generic, { id, version, text, tasks, isEditable }: Shown): ReactNode {
  const index = tasks.indexOf(token)
  const toggle = (): void =>
    void call('graph put', { id, base: version, text: toggleTask(text, index, parseNote) }).catch(
      (error: unknown) => toast(`Not saved: ${(error as Error).message}`, 'bad'),
    )
  const checked = token['checked'] === true
  return (
    <input
      type="checkbox"
      aria-label={`Task ${index + 1}`}
      checked={checked}
      disabled={!isEditable}
      onChange={toggle}
    />
  )
}

function renderLink(link: WikiLink, label: ReactNode, isEmbedded: boolean, note: Shown): ReactNode {
  const { target } = link
  const attached = Object.hasOwn(note.attachments, target)
    ? note.attachments[target]
    : note.borrowed?.find(([name]) => name === target)?.[1]
  if (attached !== undefined) {
    const url = `/api/v1/attachments/${attached.hash}`
    return isEmbedded && isPicture(target) ? (
      <img src={url} alt={target} />
    ) : (
      <a href={url} download={target}>
        {label}
      </a>
    )
  }
  const id = note.targets.find(([name]) => name === target)?.[1]
  if (id !== undefined && isEmbedded && isPicture(id)) return <EmbeddedImage id={id} />
  if (id !== undefined && isEmbedded && !note.isEmbedded) return <EmbeddedNote id={id} link={link} />
  return (
    <NoteLink id={id ?? (idOfMissing(note.id, target) || note.id)} heading={link.heading}>
      {id === undefined && target !== '' ? <span className="muted">{label}</span> : label}
    </NoteLink>
  )
}

/** A target that starts with a dot names a place beside its note. */
function idOfMissing(from: string, target: string): string {
  if (!/^\.\.?\//.test(target)) return target
  const parts = from.split('/').slice(0, -1)
  for (const part of target.split('/'))
    if (part === '..') parts.pop()
    else if (part !== '.') parts.push(part)
  return parts.join('/')
}

function EmbeddedNote({ id, link }: { id: string; link: WikiLink }): ReactNode {
  const note = useLive<NoteView>('graph get', { id }).data
  return (
    <span className="note-embed">
      <NoteLink id={id} heading={link.heading}>
        {note?.title}
      </NoteLink>
      {note && <Markdown note={note} embedding={link} />}
    </span>
  )
}
