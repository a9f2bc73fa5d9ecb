// The functions that Troupe adds to DuckDB, or replaces.

/** Letters that have no accent to strip, as they are usually typed. */
const foldedLetters = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i', ς: 'σ' }
/** A text of these characters needs none of those replacements, which take a third of a search's time. */
const plainLetters = ' -~À-ÅÇ-ÏÑ-ÖÙ-Ýà-åç-ïñ-öù-ý'

const folded = Object.entries(foldedLetters).reduce(
  (text, [letter, plain]) => `replace(${text}, '${letter}', '${plain}')`,
  'strip_accents(lower(text))',
)

/** A tagged value inside JSON. A JSON string cannot contain this, since it escapes its quotes. */
export const tagPattern: string = String.raw`\{"\$(?:date|bigint|number)":("[^"]*"|-?\d+)\}`
const untagged = String.raw`replace(regexp_replace(json::JSON::VARCHAR, '${tagPattern}', '\1', 'g'), '{"$undefined":true}', 'null')`

export const macros: readonly string[] = [
  `fold(text) AS CASE WHEN strlen(text) = length(text) THEN lower(text)
    WHEN regexp_matches(text, '[^${plainLetters}]') THEN ${folded} ELSE lower(strip_accents(text)) END`,
  // DuckDB's own is a 128-bit integer, which a result would show as a bigint.
  ...['count_if', 'countif'].map((name) => `${name}(condition) AS count(nullif(condition::BOOLEAN, false))`),
  // The text of a date is its ISO form, and not that of its tag. A path that names a tag still finds it.
  ...['"->>"', 'json_extract_string', 'json_extract_path_text'].map(
    (name) => String.raw`${name}(json, path) AS system.main.json_extract_string(
      CASE WHEN regexp_matches(path::VARCHAR, '\$(date|bigint|number|undefined)') THEN json::JSON ELSE ${untagged}::JSON END, path)`,
  ),
  // These would give null for a tagged value.
  ...['json_transform', 'from_json'].map(
    (name) => `${name}(json, structure) AS system.main.json_transform(${untagged}::JSON, structure)`,
  ),
]
