// Parses YAML for an edit that must leave the rest as it is written.
import { parseDocument } from 'yaml'
import type { Document, Scalar, Tags } from 'yaml'

/** A pipeline reads the parameter `007` or a long account number by its text, which the usual tags would print as a number. */
function keepingNumbers(tags: Tags): Tags {
  return tags.map((tag) => {
    if (typeof tag === 'string' || tag.collection !== undefined || !/:(int|float)$/.test(tag.tag)) return tag
    return {
      ...tag,
      stringify: ({ source, value }: Scalar) =>
        source !== undefined && (Number(source) === value || !Number.isFinite(value))
          ? source
          : String(value),
    }
  })
}

export function editableDocument(text: string): Document {
  return parseDocument(text, { customTags: keepingNumbers })
}
