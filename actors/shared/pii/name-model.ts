// Finds the names of people with a named-entity model, through the optional package @huggingface/transformers.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { Fault } from 'troupe'
import type { ModelSpan, Span } from './names.ts'

/** Tokens that the model sees at once, and those that consecutive windows share, so that no name is cut in two. */
const windowTokens = 256
const sharedWords = 12
/** The probability that one word of a name must have, and each word of an organization or a place. */
const confidence = 0.8
const word = /[\p{L}\p{M}\p{N}]{1,40}|[^\s\p{C}]/gu

export interface NameModel {
  /** Pass the result to `detectPii` or `redactPii` as `modelNames`. */
  find(texts: Iterable<string>, signal?: AbortSignal): Promise<Map<string, ModelSpan[]>>
}

/** What the user must know about the names that were found with this model, or without one. */
export function nameCoverage(model: string | undefined): string {
  return model === undefined
    ? 'Names are only partly covered: more than half of those in free text are missed without a model (TROUPE_PII_MODEL)'
    : `Names are only partly covered in languages that the model ${model} was not trained on`
}

interface Verdict {
  /** The probability of a name, or 0 if another label is more likely. */
  readonly person: number
  readonly isOther: boolean
}

const loaded = new Map<string, Promise<NameModel>>()

/** `model` is a Hugging Face ID or a folder, with 8-bit ONNX weights and a `PER` label. Rejects with `pii-model-unavailable`. */
export function loadNameModel(model: string): Promise<NameModel> {
  const result =
    loaded.get(model) ??
    load(model).catch((cause: unknown) => {
      loaded.delete(model)
      throw new Fault('pii-model-unavailable', `Cannot load the model "${model}": ${String(cause)}`, {
        hint:
          (cause as { code?: string }).code === 'ERR_MODULE_NOT_FOUND'
            ? 'Run: npm install @huggingface/transformers'
            : 'Check the network and that the model has onnx/model_quantized.onnx, or give the absolute path of a downloaded model.',
        cause,
      })
    })
  loaded.set(model, result)
  return result
}

async function load(name: string): Promise<NameModel> {
  const { AutoModelForTokenClassification, AutoTokenizer, Tensor } = await import('@huggingface/transformers')
  const options = { cache_dir: join(homedir(), '.cache/troupe/models') }
  const tokenizer = await AutoTokenizer.from_pretrained(name, options)
  const model = await AutoModelForTokenClassification.from_pretrained(name, {
    ...options,
    dtype: 'q8',
    session_options: { intraOpNumThreads: 1 },
  })
  const labels = Object.values((model.config as { id2label?: Record<number, string> }).id2label ?? {})
  const isPerson = labels.map((label) => /^([BIES]-)?PER(SON)?$/.test(label))
  const isOther = labels.map((label) => /^([BIES]-)?(ORG|LOC|GPE)/.test(label))
  if (!isPerson.includes(true)) throw new Error('it has no label for people')
  const [first = 0, last = 0] = tokenizer.encode('')

  /** A word's first token decides its labels. */
  async function classify(words: readonly (readonly number[])[]): Promise<Verdict[]> {
    const ids = [first, ...words.flat(), last]
    const tensor = (values: number[]) =>
      new Tensor('int64', BigInt64Array.from(values, BigInt), [1, ids.length])
    const input = { input_ids: tensor(ids), attention_mask: tensor(ids.map(() => 1)) }
    const { logits } = (await model(input)) as { logits: { data: Float32Array } }
    let token = 1
    return words.map(({ length }) => {
      const scores = logits.data.subarray(token * labels.length, (token + 1) * labels.length)
      token += length
      const best = Math.max(...scores)
      const weights = Array.from(scores, (score) => Math.exp(score - best))
      const total = (selected?: readonly boolean[]): number =>
        weights.reduce((sum, weight, index) => (selected?.[index] === false ? sum : sum + weight), 0)
      const isName = length > 0 && isPerson[scores.indexOf(best)] === true
      return {
        person: isName ? total(isPerson) / total() : 0,
        isOther: total(isOther) >= confidence * total(),
      }
    })
  }

  // The library's pipeline reports no offsets and cuts a long text off, so words are tokenized one by one.
  async function namesIn(text: string, signal: AbortSignal | undefined): Promise<ModelSpan[]> {
    const words = [...text.matchAll(word)]
    const tokens = words.map(([each]) => tokenizer.encode(` ${each}`, { add_special_tokens: false }))
    const verdicts: Verdict[] = []
    for (let start = 0, end = 0; end < words.length; start = Math.max(start + 1, end - sharedWords)) {
      let count = 0
      for (end = start; end < words.length && count < windowTokens; end++) count += tokens[end]?.length ?? 0
      for (const [index, verdict] of (await classify(tokens.slice(start, end))).entries())
        if (verdict.person >= (verdicts[start + index]?.person ?? 0)) verdicts[start + index] = verdict
      // Inference blocks the thread.
      await setImmediate(undefined, { signal })
    }
    const names = joinWords(text, words, (index) => verdicts[index]?.person ?? 0)
    const others = joinWords(text, words, (index) => Number(verdicts[index]?.isOther))
    return [
      ...names.filter((span) => !isStreet(text, span)),
      ...others.map(([start, end]) => [start, end, true] as const),
    ]
  }

  return {
    async find(texts, signal) {
      const found = new Map<string, ModelSpan[]>()
      for (const text of new Set(texts)) if (/\p{L}/u.test(text)) found.set(text, await namesIn(text, signal))
      return found
    },
  }
}

const streetWord = String.raw`(?:ul\.|rua|rue|avenida|av\.|avda\.|calle|viale|piazza|piazzetta|plaza|praça|boulevard) `
const streetBefore = new RegExp(String.raw`(?<!\p{L})${streetWord}$`, 'iu')
const streetStart = new RegExp(`^${streetWord}`, 'iu')

/** Streets are often named after people. Some street words are names too, so a house number must be next to it. */
function isStreet(text: string, [start, end]: Span): boolean {
  const before = text.slice(Math.max(0, start - 20), start)
  const after = text.slice(end, end + 12)
  return (
    (streetBefore.test(before) || streetStart.test(text.slice(start, end)) || /^ (u\.|utca)/.test(after)) &&
    (/\d,? (\S+ )?$/.test(before) || /^,? (\S+ )?\d/.test(after))
  )
}

/** The runs of neighbouring words that have a score, if one of them is confident. */
function joinWords(
  text: string,
  words: readonly RegExpExecArray[],
  scoreOf: (index: number) => number,
): Span[] {
  const runs: { start: number; end: number; score: number }[] = []
  for (const [index, { 0: each, index: start }] of words.entries()) {
    const score = scoreOf(index)
    if (score === 0 || !/\p{L}/u.test(each)) continue
    const end = start + each.length
    const previous = runs.at(-1)
    const gap = previous === undefined ? '\n' : text.slice(previous.end, start)
    const isInitial =
      previous !== undefined && /(?<!\p{L})\p{Lu}$/u.test(text.slice(previous.start, previous.end))
    if (previous !== undefined && (/^[ '’-]$/.test(gap) || (isInitial && /^\. ?$/.test(gap))))
      Object.assign(previous, { end, score: Math.max(previous.score, score) })
    else runs.push({ start, end, score })
  }
  return runs.filter(({ score }) => score >= confidence).map(({ start, end }) => [start, end])
}
