// A subscriber with the usual error handler. node-redis 4 dies of a reply that it has not asked for.
// The exit code 7 says that a message has arrived.
const { createClient } = require("redis");

const client = createClient({ url: process.env.REDIS_URL });
client.on("error", () => {});
client.connect().then(() => client.subscribe("news", () => process.exit(7)));
