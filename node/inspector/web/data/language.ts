// The language of the pupils' pages: the browser's, or the user's choice. All other pages are in English.
import { useEffect } from 'react'
import { Store, useStore } from './store.ts'
import type { Catalogue, Entries, Values } from './catalogue.ts'

const storageKey = 'troupe-language'
const files = import.meta.glob<Entries>('../../../../actors/*/web/locales/*/*.json', {
  import: 'default',
})

/** Each folder of translations in an app adds a language. */
export const languages: readonly string[] = [
  ...new Set(['en', ...Object.keys(files).map((path) => path.split('/').at(-2) ?? '')]),
]

export const language: Store<string> = new Store(
  [localStorage.getItem(storageKey) ?? '', ...navigator.languages]
    .flatMap((tag) => [tag, tag.replace(/-.*/, '')])
    .find((tag) => languages.includes(tag)) ?? 'en',
)

const catalogue = new Store<Catalogue | undefined>(undefined)

export function chooseLanguage(tag: string): void {
  language.set(tag)
  localStorage.setItem(storageKey, tag)
}

/** Translates a text of the page, and fills in its `{values}`. */
export function t(english: string, values?: Values): string {
  return (
    catalogue.get()?.text(english, values) ??
    english.replaceAll(/\{(\w+)\}/g, (whole, name: string) => String(values?.[name] ?? whole))
  )
}

/** Translates a message from the server. */
export function translateMessage(english: string): string {
  return catalogue.get()?.message(english) ?? english
}

/** Loads the current page's catalogue, and renders the caller again when it changes. */
export function useLanguage(isTranslated: boolean): void {
  const chosen = useStore(language)
  const wanted = isTranslated ? chosen : 'en'
  useStore(catalogue)
  useEffect(() => {
    const request = new AbortController()
    const apply = async (): Promise<void> => {
      const loaded = wanted === 'en' ? undefined : await load(wanted)
      if (request.signal.aborted) return
      document.documentElement.lang = wanted
      catalogue.set(loaded)
    }
    void apply()
    return () => request.abort()
  }, [wanted])
}

async function load(tag: string): Promise<Catalogue> {
  const read = async (name: string): Promise<Entries> =>
    (await Object.entries(files).find(([path]) => path.endsWith(`/${tag}/${name}.json`))?.[1]()) ?? {}
  const [module, pages, lessons, world, messages] = await Promise.all([
    import('./catalogue.ts'),
    read('pages'),
    read('lessons'),
    read('world'),
    read('messages'),
  ])
  return new module.Catalogue(tag, { ...pages, ...lessons, ...world }, messages)
}
