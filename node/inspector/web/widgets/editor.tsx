// A code editor. Tab moves the focus, so that keyboard users can leave it.
import { basicSetup, EditorView } from 'codemirror'
import { classHighlighter } from '@lezer/highlight'
import { EditorState } from '@codemirror/state'
import { autocompletion, completeFromList, ifNotIn } from '@codemirror/autocomplete'
import { setDiagnostics } from '@codemirror/lint'
import { javascript, javascriptLanguage } from '@codemirror/lang-javascript'
import { syntaxHighlighting } from '@codemirror/language'
import { useEffect, useEffectEvent, useLayoutEffect, useRef } from 'react'
import { yaml } from '@codemirror/lang-yaml'
import type { ReactNode } from 'react'

export interface EditorProps {
  readonly label: string
  readonly value: string
  /** Without it the editor is read-only. */
  readonly onChange?: ((value: string) => void) | undefined
  readonly language?: 'javascript' | 'yaml'
  /** In pixels, or as a CSS length. */
  readonly height?: number | string
  /** Marks a line, counted from 1. */
  readonly problem?: { readonly line: number; readonly message: string } | undefined
  /** JavaScript names to complete. They must not change. */
  readonly completions?: readonly {
    readonly label: string
    readonly detail?: string
    readonly info?: string
  }[]
}

export default function Editor({
  label,
  value,
  onChange,
  language = 'javascript',
  height = 320,
  problem,
  completions = [],
}: EditorProps): ReactNode {
  const element = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView>(undefined)
  /** Edits that were reported and have not come back as `value` yet. */
  const reported = useRef<string[]>([])
  const isReadOnly = onChange === undefined
  const report = useEffectEvent((text: string) => {
    if (text === value && reported.current.length === 0) return
    reported.current.push(text)
    onChange?.(text)
  })

  useEffect(() => {
    view.current = new EditorView({
      parent: element.current as HTMLElement,
      doc: value,
      extensions: [
        // The editor adds nothing to what is typed: no closing bracket, and no completion that was not selected.
        EditorState.languageData.of(() => [{ closeBrackets: { brackets: [] } }]),
        autocompletion({ selectOnOpen: false }),
        basicSetup,
        language === 'yaml' ? yaml() : javascript(),
        javascriptLanguage.data.of({
          autocomplete: ifNotIn(
            ['String', 'TemplateString', 'LineComment', 'BlockComment'],
            completeFromList(completions),
          ),
        }),
        syntaxHighlighting(classHighlighter),
        EditorState.readOnly.of(isReadOnly),
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged) report(state.doc.toString())
        }),
      ],
    })
    return () => view.current?.destroy()
  }, [label, language, isReadOnly])

  useLayoutEffect(() => {
    const echo = reported.current.lastIndexOf(value)
    reported.current = echo < 0 ? [] : reported.current.slice(echo + 1)
    if (echo < 0)
      view.current?.dispatch({ changes: { from: 0, to: view.current.state.doc.length, insert: value } })
  }, [value])

  useEffect(() => {
    const { state } = view.current as EditorView
    const { from, to } = state.doc.line(Math.max(1, Math.min(problem?.line ?? 1, state.doc.lines)))
    const marks =
      problem === undefined ? [] : [{ from, to, severity: 'error' as const, message: problem.message }]
    view.current?.dispatch(setDiagnostics(state, marks))
  }, [problem?.line, problem?.message])

  return <div ref={element} className="editor" style={{ height }} />
}
