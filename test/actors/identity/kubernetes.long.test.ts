// A node joins with a service-account token of a real Kubernetes API server.
import { writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { LocalTrust } from '../../../node/cluster/local/local-trust.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { kubernetesBin, startControlPlane } from '../../deploy/control-plane.ts'
import { runCli, serveInProcess } from '../../support/serve.ts'

test.skipIf(kubernetesBin === undefined)(
  'admits only the listed account, with a token for this audience',
  async () => {
    const plane = await startControlPlane()
    onTestFinished(() => plane.stop())
    const { api, file } = plane
    await plane.createNamespace('shop')
    const accounts = '/api/v1/namespaces/shop/serviceaccounts'
    for (const name of ['troupe', 'other']) await api('POST', accounts, { metadata: { name } })
    const tokenOf = async (name, audiences = ['troupe']) =>
      (await api('POST', `${accounts}/${name}/token`, { spec: { audiences } })).status.token
    writeFileSync(file('token'), await plane.accountToken('shop', 'troupe'))
    const identity = {
      workloadIssuer: 'https://localhost',
      workloadKeys: `${plane.url}/openid/v1/jwks`,
      workloadKeysCaFile: plane.caFile,
      workloadKeysTokenFile: file('token'),
      workloadJoin: ['system:serviceaccount:shop:troupe=trusted'],
    }
    await (await LocalTrust.open(file('nodes'), new SystemClock())).found('n1')
    const passphraseFile = file('nodes/passphrase')
    const clusterOf = (name) => ({ folder: file(`nodes/${name}`), passphraseFile })
    await using first = await serveInProcess({
      name: 'n1',
      threads: 1,
      cluster: clusterOf('n1'),
      config: { identity },
    })

    for (const token of [await tokenOf('other'), await tokenOf('troupe', ['database'])])
      await expect(first.call('workload join-token', {}, token)).rejects.toMatchObject({
        code: 'auth-required',
      })
    writeFileSync(file('jwt'), await tokenOf('troupe'))
    const words = [
      'cluster',
      'join',
      file('nodes/n2'),
      '--via',
      first.url,
      '--token-file',
      file('jwt'),
      '--make-passphrase',
      file('n2.key'),
    ]
    expect(await runCli(words)).toMatchObject({ code: 0 })
    await using _ = await serveInProcess({
      name: 'n2',
      threads: 1,
      cluster: { ...clusterOf('n2'), passphraseFile: file('n2.key') },
    })
    expect(first.node.cluster.facts.memberByName('n2')).toMatchObject({ kind: 'trusted' })
  },
)
