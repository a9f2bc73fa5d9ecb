// Keeps the node table in step with cluster membership, and gives each invited node its owner.
import { peerIdFromString } from '@libp2p/peer-id'
import { Mutex } from 'troupe'
import { avatarPath } from '../avatar/protocol.ts'
import { clean, fail } from '../text.ts'
import { isTrusted, closeNode, forgetLostNodes, registerNode } from '../world/nodes.ts'
import type { AppContext, ClusterView } from 'troupe'
import type { NodeIdentity } from '../world/records.ts'
import type { World } from '../world/world.ts'

/** Nodes and open join tokens of one academy user. */
const nodesPerUserMax = 5
const lastSeenIntervalMs = 10_000
/** An expired invitation stays this long, in case its issuer is slow to report its use. */
const invitationGraceMs = 60_000
const catchUpMs = 2_000

export interface JoinInstructions {
  readonly token: string
  readonly expiresAt: string
  readonly relays: readonly string[]
  /** What to run on the new node. */
  readonly commands: readonly string[]
}

/** Runs on a trusted node: creates a token, or with an ID tells which peer used it. */
export async function serveJoinTokens(cluster: ClusterView, id?: string | null): Promise<unknown> {
  const tokens = cluster.joinTokens
  if (tokens === undefined)
    fail(
      'cluster-missing',
      'This academy cannot add nodes: it does not run in a cluster with a trust folder',
      'Run "troupe cluster init", and start it with --cluster.',
    )
  return typeof id === 'string' ? tokens.usedBy(id) : tokens.create({ kind: 'local' })
}

export class Registry {
  readonly #app: AppContext
  readonly #world: World
  readonly #invitations = new Mutex()

  constructor(app: AppContext, world: World) {
    this.#app = app
    this.#world = world
  }

  isOnline(id: string): boolean {
    const { cluster } = this.#app
    const member = cluster.memberByPeer(id)
    if (member?.status !== 'up') return false
    return cluster.isStandalone || member.hosts.some((name) => name.startsWith('academy-avatar@'))
  }

  hostOf(avatar: string): string | undefined {
    return this.#app.cluster.homeOf(avatarPath(avatar))?.member?.peer
  }

  /** Also true while the actor waits for a node that has its records. */
  hasActor(avatar: string): boolean {
    return this.#app.cluster.homeOf(avatarPath(avatar)) !== undefined
  }

  /** Waits briefly until this node's replica of the cluster state shows a spawn or move that another node committed. */
  async catchUp(isVisible: () => boolean): Promise<void> {
    const deadlineMs = this.#world.clock.now() + catchUpMs
    while (!isVisible() && this.#world.clock.now() < deadlineMs) await this.#world.clock.sleep(2)
  }

  /** Must run in a transaction. */
  refresh(): void {
    const world = this.#world
    for (const identity of this.#members()) {
      const known = world.nodes.get(identity.id)
      if (known?.name !== identity.name || known.lastSeenMs + lastSeenIntervalMs < this.#world.clock.wall())
        registerNode(world, identity)
    }
    forgetLostNodes(world)
    for (const { id, owner, peer, expiresAtMs } of world.invitations.all()) {
      const hasJoined = peer !== undefined && world.nodes.get(peer) !== undefined
      // A token cannot be withdrawn, so the node that uses one of a removed user is revoked.
      const isRefused = peer !== undefined && world.archives.get(owner) !== undefined
      if (hasJoined) world.nodes.update(peer, { owner })
      if (isRefused) closeNode(world, peer)
      if (
        hasJoined ||
        isRefused ||
        (peer === undefined && expiresAtMs + invitationGraceMs < this.#world.clock.wall())
      )
        world.invitations.delete(id)
    }
  }

  async checkInvitations(): Promise<void> {
    const { invitations, database } = this.#world
    for (const { id, issuer, peer: known } of invitations.all()) {
      if (known !== undefined || !this.#issuers().includes(issuer)) continue
      const peer = await this.#app.peers.call(issuer, 'joinTokens', id)
      if (typeof peer === 'string') await database.transact(() => invitations.update(id, { peer }))
    }
  }

  /** Runs one at a time, so that concurrent requests cannot exceed the limit. `checkOwner` throws if the owner is gone. */
  invite(owner: string, name: string, checkOwner: () => void): Promise<JoinInstructions> {
    return this.#invitations.run(() => this.#invite(owner, name, checkOwner))
  }

  async #invite(owner: string, name: string, checkOwner: () => void): Promise<JoinInstructions> {
    const { invitations, nodes, database } = this.#world
    if (!/^[a-z\d][\w-]{0,39}$/i.test(name))
      fail(
        'name-invalid',
        'A node name must have 1 to 40 ASCII letters, digits, _ or -',
        'Choose another name.',
      )
    if (nodes.group(`name ${name}`).some((node) => node.owner !== owner))
      fail('name-taken', `There is already a node ${name}`, 'Choose another name.')
    if (invitations.count(owner) + nodes.count(`owner ${owner}`) >= nodesPerUserMax)
      fail(
        'quota-full',
        `You have ${nodesPerUserMax} nodes and open join tokens`,
        'Use one of them, or wait an hour for a token to expire.',
      )
    const { id, token, expiresAtMs, issuer } = await this.#createToken()
    await database.transact(() => {
      checkOwner()
      invitations.put({ id, owner, issuer, expiresAtMs })
    })
    // A proxy chooses its own address, which ends up in a shell command.
    const proxies = this.#app.cluster
      .members()
      .filter((member) => member.kind === 'proxy' || (isTrusted(member) && member.labels.includes('proxy')))
    const relays = this.#members()
      .filter((node) => proxies.some(({ peer }) => peer === node.id) && /^[\w/.:-]+$/.test(node.address))
      .map(({ address }) => address)
    const serve = `troupe serve --app academy --name ${name} --cluster ./${name} --passphrase-file ./${name}.passphrase`
    const commands = [
      `troupe cluster join ./${name} ${token} --make-passphrase ./${name}.passphrase`,
      [serve, ...relays.map((address) => `--relay ${address}`)].join(' '),
    ]
    return { token, expiresAt: new Date(expiresAtMs).toISOString(), relays, commands }
  }

  /** Not every trusted node has the certificate authority's key. */
  async #createToken() {
    let lastError: unknown
    for (const issuer of this.#issuers()) {
      try {
        return {
          issuer,
          ...(await this.#app.peers.call<{ id: string; token: string; expiresAtMs: number }>(
            issuer,
            'joinTokens',
          )),
        }
      } catch (error) {
        lastError = error
      }
    }
    throw lastError
  }

  #issuers(): string[] {
    return [this.#app.nodeName, ...this.#app.peers.names]
  }

  #members(): NodeIdentity[] {
    const { cluster } = this.#app
    return cluster.members().map(({ peer, name, kind, addresses }) => ({
      id: peer,
      name: clean(name),
      kind,
      address: clean(
        addresses.find((address) => !/^\/ip[46]\/(127\.|::1\/)/.test(address)) ?? addresses[0] ?? '',
      ),
      publicKey:
        this.#world.nodes.get(peer)?.publicKey ??
        (cluster.isStandalone || this.#world.clock.isSimulated
          ? ''
          : Buffer.from(peerIdFromString(peer).publicKey?.raw ?? []).toString('hex')),
    }))
  }
}
