// An application with ioredis, as its users write it. Prints what it got as JSON.

import { Redis } from "ioredis";

const [port, db] = process.argv.slice(2).map(Number);
const redis = new Redis({ port, host: "127.0.0.1", db });
const subscriber = redis.duplicate();

await redis.set("user:42:name", "Manish");
await redis.hset("user:42", { name: "Manish", age: 25 });
await redis.rpush("notifications:42", "New message!", "Order shipped!");
await redis.zadd("leaderboard", 1500, "player:1", 2200, "player:2", 1800, "player:3");

const message = new Promise((resolve) => {
  subscriber.on("message", (channel, text) => resolve([channel, text]));
});
await subscriber.subscribe("news");
await redis.publish("news", "hello");

const pipeline = redis.pipeline();
for (let i = 0; i < 100; i++) {
  pipeline.incr("visits");
}
const visits = await pipeline.exec();
const transaction = await redis.multi().set("a", "1").incr("a").get("a").exec();

const result = {
  name: await redis.get("user:42:name"),
  user: await redis.hgetall("user:42"),
  notifications: await redis.lrange("notifications:42", 0, -1),
  leaders: await redis.zrevrange("leaderboard", 0, 1, "WITHSCORES"),
  message: await message,
  visits: visits.at(-1)[1],
  transaction: transaction.map(([, reply]) => reply),
  wrongType: await redis.incr("user:42").catch((error) => error.message),
};
process.stdout.write(JSON.stringify(result));
redis.disconnect();
subscriber.disconnect();
