// Runs a socket.io server at each of two gateways. The arguments are the Redis package to use and
// the two ports. The adapters are made as the README of @socket.io/redis-adapter shows.
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

const { createAdapter } = require("@socket.io/redis-adapter");
const { Redis } = require("ioredis");
const { createClient } = require("redis");
const { Server } = require("socket.io");
const { io: connect } = require("socket.io-client");

const [library, ...ports] = process.argv.slice(2);

const adapters = {
  async redis(url) {
    const pubClient = createClient({ url });
    const subClient = pubClient.duplicate();
    await Promise.all([pubClient.connect(), subClient.connect()]);
    return createAdapter(pubClient, subClient);
  },
  async ioredis(url) {
    const pubClient = new Redis(url);
    const subClient = pubClient.duplicate();
    return createAdapter(pubClient, subClient);
  },
};

async function until(condition) {
  while (!(await condition())) await sleep(50);
}

async function startServer(port) {
  const io = new Server({ adapter: await adapters[library](`redis://127.0.0.1:${port}`) });
  io.on("connection", (socket) => socket.join(socket.handshake.query.room));
  io.listen(createServer().listen(0, "127.0.0.1"));
  await once(io.httpServer, "listening");
  await until(async () => (await io.of("/").adapter.serverCount()) === ports.length);
  return io;
}

async function startClient(io, room) {
  const socket = connect(`http://127.0.0.1:${io.httpServer.address().port}`, { query: { room } });
  const heard = [];
  socket.on("news", (text) => heard.push(text));
  socket.on("which room", (answer) => answer(room));
  await once(socket, "connect");
  return { socket, heard };
}

// The last broadcast shows that nothing else is under way.
async function heardFrom(io, clients) {
  io.emit("news", "end");
  await until(() => clients.every(({ heard }) => heard.includes("end")));
  return clients.map(({ heard }) => heard.splice(0).slice(0, -1));
}

async function broadcasts(io, clients) {
  const binary = Buffer.from([0, 13, 10, 255]);
  io.emit("news", binary);
  io.to("red").emit("news", "red");
  io.except("red").emit("news", "not red");
  assert.deepEqual(await heardFrom(io, clients), [
    [binary, "red"],
    [binary, "red"],
    [binary, "not red"],
  ]);
  const rooms = await io.timeout(60000).emitWithAck("which room");
  assert.deepEqual(rooms.sort(), ["blue", "red", "red"]);
}

async function requests(near, far, clients) {
  const ids = (sockets) => sockets.map(({ id }) => id).sort();
  const blue = clients[2].socket;
  assert.deepEqual(ids(await near.fetchSockets()), ids(clients.map(({ socket }) => socket)));
  near.in("blue").socketsJoin("green");
  assert.deepEqual(ids(await near.in("green").fetchSockets()), [blue.id]);

  near.serverSideEmit("hello", "world");
  assert.deepEqual(await once(far.of("/"), "hello"), ["world"]);
  near.on("ping", (answer) => answer("pong"));
  assert.deepEqual(await far.serverSideEmitWithAck("ping"), ["pong"]);

  near.in("green").disconnectSockets();
  assert.equal((await once(blue, "disconnect"))[0], "io server disconnect");
}

async function main() {
  const [near, far] = await Promise.all(ports.map(startServer));
  const clients = [
    await startClient(near, "red"),
    await startClient(far, "red"),
    await startClient(far, "blue"),
  ];
  await broadcasts(near, clients);
  await broadcasts(far, clients);
  await requests(near, far, clients);
  process.exit(0);
}

main();
