// Replays the transcripts that explain the paths of a query.
import { test } from 'vitest'
import { clusterPlayer } from './cluster-player.ts'
import { indexPlayer } from './index-player.ts'
import { expectTranscript } from './transcript.ts'

test('a read from a copy', async () => expectTranscript('read-from-copy.txt', await clusterPlayer()))

test('a read after a failover', async () =>
  expectTranscript('read-after-failover.txt', await clusterPlayer()))

test('an index that changes', () => expectTranscript('index-changes.txt', indexPlayer()))
