// Where today's result may differ from a release's. Each entry names the wrong result that was corrected, or the
// contradiction between two releases. Any other difference needs a row of runtime/compatibility.ts instead.

export type Oracle =
  | '0.4.0'
  | '0.5.0'
  | "0.5.0 with '0.5'"
  | '0.6.0'
  | "0.6.0 with '0.6'"
  | '0.7.0'
  | "0.7.0 with '0.7'"

export interface ExplainedDifference {
  /** Matches the names of observations. */
  readonly of: RegExp
  readonly from: readonly Oracle[]
  /** What today's result must be instead. */
  readonly instead: Oracle | { readonly text: string }
  readonly why: string
}

const ofBothSettings = ['0.5.0', "0.5.0 with '0.5'"] as const

export const explainedDifferences: readonly ExplainedDifference[] = [
  {
    of: /^(busyApis: (requests|a quota)|retries: the reply|nextRelease: a dictionary)/,
    from: ['0.7.0'],
    instead: '0.6.0',
    why: "Contradiction: 0.7.0 changed these results for every setting. Its own now need '0.7'.",
  },
  {
    of: /^(busyApis: the heap|retries: the order|nextRelease: the exit code)/,
    from: ['0.7.0', "0.7.0 with '0.7'"],
    instead: "0.6.0 with '0.6'",
    why: 'Wrong result: the heap grew with a listing, an ask overtook another, and a check ignored the setting.',
  },
  {
    of: /^states: a (view|read) natively \w+ a large state/,
    from: ofBothSettings,
    instead: '0.4.0',
    why: 'Wrong result: large collections were proxies, which native code misreads.',
  },
  {
    of: /^access: progress shows/,
    from: ofBothSettings,
    instead: '0.4.0',
    why: 'Wrong result: a watcher saw nothing until the mailbox was empty.',
  },
  {
    of: /^listings: a fixed list/,
    from: ['0.4.0', ...ofBothSettings, '0.6.0', "0.6.0 with '0.6'"],
    instead: { text: '"1"' },
    why: 'Wrong result: its records were repeated for each page of another list.',
  },
  {
    of: /^bursts: a batch/,
    from: ['0.5.0'],
    instead: '0.4.0',
    why: 'Contradiction: a lone node of 0.5.0 refuses what 0.4.0 answers late.',
  },
  {
    of: /^faults: the engine-like text of an own fault/,
    from: ['0.5.0'],
    instead: '0.4.0',
    why: "Wrong result: an app's own fault was hidden for its wording.",
  },
  {
    of: /^faults: the engine-like text of a plain error/,
    from: ['0.4.0'],
    instead: '0.5.0',
    why: 'Wrong result: a user read a bug that a library had wrapped in an error of its own.',
  },
  {
    of: /^faults: the \S+ text of (a bug|a fault that quotes its bug)/,
    from: ['0.4.0', ...ofBothSettings],
    instead: { text: '"hidden"' },
    why: "Wrong result: a user read the text of a bug, which can quote anybody's data.",
  },
  {
    of: /^graph: (padded decimals under a name|rounded shares|wide titles)/,
    from: ofBothSettings,
    instead: '0.4.0',
    why: 'Wrong result: numbers became text, a total became a node, or the table was refused.',
  },
  {
    of: /^graph: (typed decimals|a total of more rows|a refresh under other names|edges after an edit)/,
    from: ['0.5.0'],
    instead: '0.4.0',
    why: 'Contradiction: either reading of these tables can be the right one.',
  },
  {
    of: /^graph: (long decimals|versions|a firm named Total|a second table with other columns)/,
    from: ['0.4.0'],
    instead: '0.5.0',
    why: 'Wrong result: numbers stayed text, or digits, a row or the columns of the first table were lost.',
  },
]
