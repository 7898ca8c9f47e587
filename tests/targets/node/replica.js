// node replica.js ID|client: a replica of small-pbft.lua, or the load. The journal is written on the thread pool.
'use strict';
const crypto = require('node:crypto');
const fs = require('node:fs/promises');
const net = require('node:net');
const readline = require('node:readline');

const N = 4, QUORUM = 3, PORT = 7000, CLIENT = 128, QUEUED_BYTES_MAX = 1 << 20, HISTORY_MAX = 100;
const VIEW_TIMEOUT_MS = 2000, TICK_MS = 250, PACE_MS = 200;
const IDS = [...Array(N).keys()];

// lock: 1 + the view in which the value was locked; 0 for no lock.
const message = (kind, node, view, seq, value, lock = 0) => ({ kind, node, view, seq, value, lock });
const encode = (m) => JSON.stringify({ ...m, time: Date.now(), nonce: crypto.randomBytes(8).toString('hex') }) + '\n';

function parse(line) {
  try {
    const { kind, node, view, seq, value, lock } = JSON.parse(line);
    const isValid = [node, view, seq, lock].every(Number.isInteger) && typeof value === 'string' && /^\w+ \w*$/.test(`${kind} ${value}`);
    return isValid ? message(kind, node, view, seq, value, lock) : null;
  } catch {
    return null;
  }
}

// Returns a function that sends to one replica. A message that cannot be sent is lost.
function link(peer) {
  let socket = null;
  return (m) => {
    if (!socket?.writable) {
      socket = net.connect(PORT, `10.5.0.${peer + 1}`).on('error', (error) => console.error(`link to ${peer}: ${error.code}`)).resume();
    }
    if (socket.writableLength < QUEUED_BYTES_MAX) socket.write(encode(m));
  };
}

class Replica {
  log = [];
  pending = new Set();
  said = new Map(); // by kind: in this view, for the next sequence number
  heard = new Map(); // by sequence number, then by "KIND VIEW VALUE": the message and its senders
  views = IDS.map(() => 0);
  lock = 0;
  locked = '';
  idleTicks = 0;
  waitedTicks = 0;
  work = Promise.resolve();

  constructor(me, journal) {
    this.me = me;
    this.journal = journal;
    this.links = new Map(IDS.filter((peer) => peer !== me).map((peer) => [peer, link(peer)]));
  }

  get seq() { return this.log.length + 1; }
  get view() { return this.views[this.me]; }

  // The latest view that so many replicas have reached.
  viewOf(count) { return [...this.views].sort((a, b) => b - a)[count - 1]; }

  broadcast(m) { this.links.forEach((send) => send(m)); }

  // Tasks wait for the journal, and must not overlap.
  enqueue(task) { this.work = this.work.then(task); }

  note(m) {
    const slots = this.heard.get(m.seq) ?? new Map(), key = `${m.kind} ${m.view} ${m.value}`;
    this.heard.set(m.seq, slots.set(key, { ...m, senders: (slots.get(key)?.senders ?? new Set()).add(m.node) }));
  }

  adoptLock(lock, locked) {
    if (lock > this.lock) Object.assign(this, { lock, locked });
  }

  // Changes the state by a message of the journal.
  apply(m) {
    if (m.kind === 'decided') {
      this.heard.delete(m.seq);
      this.log.push(m.value);
      this.pending.delete(m.value);
      Object.assign(this, { said: new Map(), lock: 0, locked: '', idleTicks: 0, waitedTicks: 0 });
      console.log(`decided ${m.seq} ${m.value}`);
      return;
    }
    if (m.kind === 'view_change') {
      Object.assign(this, { said: new Map(), waitedTicks: 0 });
      this.views[this.me] = m.view;
    }
    if (m.kind === 'commit') this.adoptLock(m.view + 1, m.value);
    this.said.set(m.kind, m);
    this.note(m);
  }

  async say(kind, view, value) {
    const m = message(kind, this.me, view, this.seq, value, this.lock);
    await this.journal.appendFile(encode(m));
    await this.journal.datasync();
    this.apply(m);
    if (kind !== 'decided') this.broadcast(m);
  }

  // The arguments of `say` for one thing that is due; null if nothing is.
  findDue() {
    const leader = this.view % N;
    for (const { kind, view, value, senders } of this.heard.get(this.seq)?.values() ?? []) {
      const isPrepared = kind === 'prepare' && senders.size >= QUORUM;
      if (isPrepared) this.adoptLock(view + 1, value);
      if ((kind === 'commit' && senders.size >= QUORUM) || (kind === 'decided' && senders.size > N - QUORUM)) return ['decided', 0, value];
      const isAcceptable = kind === 'propose' && senders.has(leader) && (!this.lock || this.locked === value);
      const vote = isPrepared ? 'commit' : 'prepare';
      if ((isPrepared || isAcceptable) && view === this.view && !this.said.has(vote)) return [vote, view, value];
    }
    const [choice] = this.lock ? [this.locked] : this.pending;
    const mayPropose = leader === this.me && !this.said.has('propose') && this.viewOf(QUORUM) >= this.view;
    return mayPropose && choice ? ['propose', this.view, choice] : null;
  }

  async receive(m) {
    if (m.kind === 'request') {
      if (!this.log.includes(m.value)) this.pending.add(m.value);
    } else if (this.links.has(m.node) && m.seq > 0) {
      this.views[m.node] = Math.max(this.views[m.node], m.view);
      if (m.kind === 'status' || m.kind === 'view_change') {
        if (m.seq === this.seq) this.adoptLock(m.lock, m.value);
        const history = this.log.slice(m.seq - 1, m.seq - 1 + HISTORY_MAX);
        history.forEach((value, i) => this.links.get(m.node)(message('decided', this.me, 0, m.seq + i, value)));
      } else if (m.seq >= this.seq) {
        this.note(m);
      }
      if (this.viewOf(2) > this.view) await this.say('view_change', this.viewOf(2), this.locked); // one of the two is correct
    }
    for (let due; (due = this.findDue()); ) await this.say(...due);
  }

  async tick() {
    setTimeout(() => this.enqueue(() => this.tick()), TICK_MS);
    this.waitedTicks = this.pending.size && this.viewOf(QUORUM) >= this.view ? this.waitedTicks + 1 : 0;
    if (this.waitedTicks * TICK_MS > VIEW_TIMEOUT_MS) await this.say('view_change', this.view + 1, this.locked);
    if (++this.idleTicks < 2) return;
    this.broadcast(message('status', this.me, this.view, this.seq, this.locked, this.lock));
    this.said.forEach((m) => this.broadcast(m));
    const [oldest] = this.pending;
    if (oldest) this.broadcast(message('request', this.me, 0, 0, oldest));
  }
}

async function runReplica(me) {
  const journal = await fs.open(`journal-${me}`, 'a+');
  const replica = new Replica(me, journal);
  (await journal.readFile('utf8')).split('\n').map(parse).filter(Boolean).forEach((m) => replica.apply(m));
  net.createServer((socket) => {
    readline.createInterface({ input: socket }).on('error', (error) => console.error(`connection: ${error.code}`)).on('line', (line) => {
      const m = parse(line);
      if (m) replica.enqueue(() => replica.receive(m));
    });
  }).listen(PORT);
  setTimeout(() => replica.enqueue(() => replica.tick()), Math.random() * TICK_MS);
}

function runClient(links) {
  crypto.randomBytes(32, (_, bytes) => {
    links.forEach((send) => send(message('request', CLIENT, 0, 0, bytes.toString('hex'))));
    setTimeout(runClient, PACE_MS * (0.5 + Math.random()), links);
  });
}

if (process.argv[2] === 'client') runClient(IDS.map(link));
else runReplica(Number(process.argv[2]));
