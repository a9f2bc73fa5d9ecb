// Chooses the language of a translated page.
import { chooseLanguage, language, languages, t } from '../data/language.ts'
import { useStore } from '../data/store.ts'
import type { ReactNode } from 'react'

export function LanguageSwitch(): ReactNode {
  const chosen = useStore(language)
  return (
    <div className="field language-switch">
      <select
        aria-label={t('Language')}
        value={chosen}
        onChange={({ target }) => chooseLanguage(target.value)}
      >
        {languages.map((tag) => (
          <option key={tag} value={tag} lang={tag}>
            {new Intl.DisplayNames(tag, { type: 'language' }).of(tag)}
          </option>
        ))}
      </select>
      {chosen !== 'en' && <small className="muted">{t('Translated by a language model')}</small>}
    </div>
  )
}
