// Translates the entries of a statement, which are stored in English.

type Translate = (english: string, values?: Record<string, string>) => string

/** `titleOf` gives the title of a lesson from its ID. */
export function memoText(memo: string, t: Translate, titleOf: (lesson: string) => string): string {
  const [, kind = memo, name = ''] = /^(lesson|rent on|delivery of|removal of) (.+)$/.exec(memo) ?? []
  switch (kind) {
    case 'lesson':
      return t('lesson “{title}”', { title: titleOf(name) })
    case 'rent on':
      return t('rent on {name}', { name })
    case 'delivery of':
      return t('delivery of {name}', { name: t(name) })
    case 'removal of':
      return t('removal of {name}', { name })
    default:
      return t(memo)
  }
}
