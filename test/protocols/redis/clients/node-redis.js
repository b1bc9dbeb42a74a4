// An application with node-redis, as its users write it. Prints what it got as JSON.

import { createClient } from "redis";

const [port, database] = process.argv.slice(2);
const client = createClient({ url: `redis://127.0.0.1:${port}/${database}` });
await client.connect();
const subscriber = client.duplicate();
await subscriber.connect();

await client.set("user:42:name", "Manish");
await client.hSet("user:42", { name: "Manish", age: 25 });
await client.rPush("notifications:42", ["New message!", "Order shipped!"]);
await client.zAdd("leaderboard", [
  { value: "player:1", score: 1500 },
  { value: "player:2", score: 2200 },
  { value: "player:3", score: 1800 },
]);

let message;
const received = new Promise((resolve) => {
  message = resolve;
});
await subscriber.subscribe("news", (text, channel) => message([channel, text]));
await client.publish("news", "hello");

const visits = await Promise.all(Array.from({ length: 100 }, () => client.incr("visits")));
const leaders = await client.zRangeWithScores("leaderboard", 0, 1, { REV: true });

const result = {
  name: await client.get("user:42:name"),
  user: await client.hGetAll("user:42"),
  notifications: await client.lRange("notifications:42", 0, -1),
  leaders: leaders.flatMap(({ value, score }) => [value, String(score)]),
  message: await received,
  visits: visits.at(-1),
  transaction: await client.multi().set("a", "1").incr("a").get("a").exec(),
  wrongType: await client.incr("user:42").catch((error) => error.message),
};
process.stdout.write(JSON.stringify(result));
client.destroy();
subscriber.destroy();
