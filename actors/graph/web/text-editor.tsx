// CodeMirror for a note's Markdown, with completion of links, and pasted or dropped files.
import { autocompletion } from '@codemirror/autocomplete'
import { markdown, markdownLanguage } from '@codemirror/lang-markdown'
import { syntaxHighlighting } from '@codemirror/language'
import { EditorState, Transaction } from '@codemirror/state'
import { classHighlighter } from '@lezer/highlight'
import { EditorView, minimalSetup } from 'codemirror'
import { useEffect, useRef } from 'react'
import { call, toast } from 'troupe/inspector'
import { editsBetween } from '../merge/edits.ts'
import { isPicture } from '../markup.ts'
import { attach, namePasted } from './attachments.tsx'
import type { CompletionContext, CompletionResult } from '@codemirror/autocomplete'
import type { ReactNode } from 'react'
import type { Draft } from './draft.ts'

export default function TextEditor({ draft }: { draft: Draft }): ReactNode {
  const element = useRef<HTMLDivElement>(null)
  useEffect(() => {
    /** Where the links of running uploads belong. The positions follow the edits meanwhile. */
    const places = new Set<{ at: number }>()
    const insertFile = async (file: File, at: number): Promise<void> => {
      const place = { at }
      places.add(place)
      try {
        const name = await draft.whileUploading(attach(draft.state.id, file, true))
        const insert = `${isPicture(name) ? '!' : ''}[[${name}]]`
        const { text } = draft.state.values
        if (view.dom.isConnected) {
          const changes = view.state.changes({ from: place.at, insert })
          const following = [...places].filter((other) => other.at === place.at)
          view.dispatch({ changes, selection: view.state.selection.map(changes, 1) })
          for (const other of following) other.at += insert.length
        } else draft.change({ text: text.slice(0, place.at) + insert + text.slice(place.at) })
      } catch (error) {
        toast(`${file.name} was not attached: ${(error as Error).message}`, 'bad')
      } finally {
        places.delete(place)
      }
    }
    const insertFiles = (files: readonly File[], at: number): boolean => {
      for (const file of files) void insertFile(file, at)
      return files.length > 0
    }
    const view: EditorView = new EditorView({
      parent: element.current as HTMLElement,
      doc: draft.state.values.text,
      // The writer of a new note continues after its first lines.
      selection: { anchor: draft.state.original.text === '' ? draft.state.values.text.length : 0 },
      extensions: [
        minimalSetup,
        markdown({ base: markdownLanguage, completeHTMLTags: false }),
        syntaxHighlighting(classHighlighter),
        autocompletion({ override: [(context) => completeLink(context, draft.state.id)], icons: false }),
        EditorState.lineSeparator.of('\n'),
        EditorView.lineWrapping,
        EditorView.clipboardInputFilter.of((text) => text.replace(/\r\n?/g, '\n')),
        EditorView.perLineTextDirection.of(true),
        EditorView.contentAttributes.of({ 'aria-label': 'Text', spellcheck: 'true', autocapitalize: 'on' }),
        EditorView.domEventHandlers({
          paste: ({ clipboardData }) =>
            !isCopiedText(clipboardData) &&
            insertFiles(Array.from(clipboardData?.files ?? [], namePasted), view.state.selection.main.to),
          drop: (event) =>
            insertFiles([...(event.dataTransfer?.files ?? [])], view.posAtCoords(event, false)),
        }),
        EditorView.updateListener.of(({ docChanged, changes, state }) => {
          for (const place of places) place.at = changes.mapPos(place.at)
          const text = docChanged ? state.doc.toString() : undefined
          if (text !== undefined && text !== draft.state.values.text) draft.change({ text })
        }),
      ],
    })
    const follow = (): void => show(view, draft.state.values.text)
    draft.addEventListener('change', follow)
    view.focus()
    return () => {
      draft.removeEventListener('change', follow)
      view.destroy()
    }
  }, [draft])
  return <div ref={element} className="editor note-editor" />
}

/** Office programs also put a picture of the copied text on the clipboard. */
function isCopiedText(data: DataTransfer | null): boolean {
  return data !== null && data.types.includes('text/html') && data.getData('text/plain') !== ''
}

/** Changes only the words that differ, so that the cursor and the undo history stay in place. */
function show(view: EditorView, text: string): void {
  const shown = view.state.doc.toString()
  if (shown === text) return
  const [before = [], after = []] = [shown, text].map((each) => each.match(/\s|\S+/g) ?? [])
  const offsets = [0]
  for (const token of before) offsets.push((offsets.at(-1) ?? 0) + token.length)
  view.dispatch({
    changes: editsBetween(before, after).map(({ start, end, tokens }) => ({
      from: offsets[start] ?? 0,
      to: offsets[end] ?? 0,
      insert: tokens.join(''),
    })),
    annotations: Transaction.addToHistory.of(false),
  })
}

async function completeLink(context: CompletionContext, id: string): Promise<CompletionResult | null> {
  const typed = context.matchBefore(/\[\[[^[\]#|\n]*/)
  if (typed === null) return null
  const input = { id, typed: typed.text.slice(2) }
  // Without a connection there is nothing to offer.
  const found = await call<{ target: string; id: string }[]>('graph link-targets', input).catch(() => [])
  const closing = /^[^[\n]*\]\]/.test(context.state.sliceDoc(context.pos, context.pos + 200)) ? '' : ']]'
  return {
    from: typed.from + 2,
    filter: false,
    options: found.map(({ target, id: detail }) => ({
      label: target,
      apply: target + closing,
      detail: detail === target ? '' : detail,
    })),
  }
}
