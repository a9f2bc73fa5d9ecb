// The tests of a release that fail today on purpose, each with the wrong result that it expects.
// A test is named by its file and the start of its name; a file named alone is not run. The upgrade guide names those that users notice.
type Difference = readonly [test: string, wrongResult: string]

const journalReads = (folder: string, tier = ''): Difference => [
  `test/node/${folder}/queries${tier}.test.ts: an index reads the journal only where its own type has records`,
  'No wrong result: it spies on an internal read of the journal, which recent records no longer need.',
]

const acceptedDifferences: Readonly<Record<string, readonly Difference[]>> = {
  '0.2.0': [
    journalReads('queries'),
    [
      'test/actors/academy/classes.test.ts: an exported avatar continues',
      'An import ran onStart again, which overwrote the imported memory.',
    ],
    [
      'test/actors/agents/conversation.test.ts: keeps approvals over a restart',
      "The model read the staff's reason for a denial, and could repeat it to the customer.",
    ],
    [
      'test/actors/graph/files.test.ts: keeps ambiguous numbers as text',
      'A table in a folder of notes was kept only as its rows, so an export lost the file.',
    ],
    [
      'test/actors/graph/vault.test.ts: another device exports an unedited vault',
      'Attachments were log entries, so a deleted one was never freed. This test copies only the log, without syncing.',
    ],
    [
      'test/actors/healing/harm.test.ts: undoes the growth of a pool',
      'Healing grew a pool without consent, which could overload its dependency.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: a login has the roles',
      'Quotation marks were not escaped in the HTML of login pages.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: a ban suspends the logins',
      '"user list" left out the users of the provider unless they were banned.',
    ],
    [
      'test/actors/identity/single-sign-on.test.ts: returns to a local path',
      'After the redirect, a browser withheld the session cookie from the first page.',
    ],
    [
      'test/node/http/calls.integration.test.ts',
      'No wrong result: the setup waits until a metric shows that workers serve the connections, which the main thread now does.',
    ],
    [
      'test/node/service/serve.integration.test.ts: init creates an app whose test and command work, and overwrites nothing',
      'No wrong result: it counts the tests of a new project, which has gained one.',
    ],
    [
      'test/runtime/durable/recovery.test.ts: a failing reducer restarts the actor',
      'An event that throws was stored, and its actor could never recover.',
    ],
  ],
  '0.3.0': [
    journalReads('queries'),
    [
      'test/runtime/durable/many-peers.test.ts: 300 peers, three times over',
      'No wrong result: it reads an internal field of a cell, which has been renamed.',
    ],
    [
      'test/actors/agents/upgrade.long.test.ts: 0.2.0 reads all',
      "No wrong result: it compares a conversation's view with that of 0.2.0, and the view has gained fields.",
    ],
  ],
  '0.5.0': [
    [
      'test/actors/graph/table-model.integration.test.ts',
      "It contradicts 0.4.0, whose rules a new graph has without the setting '0.5'.",
    ],
  ],
  '0.7.0': [
    journalReads('features/queries', '.integration'),
    [
      'test/node/journal/folder-upgrade.test.ts: an app that does not load',
      "No wrong result: it expects its own release's format number.",
    ],
    ['test/node/hosting/threads/thread-entry.test.ts', 'It loads an internal module by its path.'],
    ['test/node/platform/modules/node-24.test.ts', 'It loads internal modules by their paths.'],
  ],
}

export const acceptedNames = (version: string): string[] =>
  (acceptedDifferences[version] ?? []).map(([name]) => name)
