// An application with memjs, which speaks the binary protocol, as its users write it. Prints what
// it got as JSON.

import memjs from "memjs";

const [port, username, password] = process.argv.slice(2);
const options = username === undefined ? {} : { username, password };
const client = memjs.Client.create(`127.0.0.1:${port}`, options);

await client.set("app:greeting", "hello", { expires: 600 });
await client.set("app:visits", "10");
const text = ({ value }) => value?.toString();

process.stdout.write(
  JSON.stringify({
    greeting: text(await client.get("app:greeting")),
    missing: (await client.get("app:missing")).value,
    visits: (await client.increment("app:visits", 5)).value,
    added: await client.add("app:greeting", "again"),
    replaced: await client.replace("app:greeting", "bye"),
    appended: [await client.append("app:greeting", "!"), text(await client.get("app:greeting"))],
    deleted: await client.delete("app:greeting"),
  }),
);
client.close();
