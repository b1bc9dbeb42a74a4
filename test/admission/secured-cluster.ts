// Real members with authentication on, and Redis clients that log in to them.

import { expect, onTestFinished } from "vitest";
import { startTestCluster, type TestCluster, type TestMember } from "../../src/testing/index.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";

type Reachable = Pick<TestMember, "clientUrl">;

export function portOf({ clientUrl }: Reachable): number {
  return Number(new URL(clientUrl).port);
}

/** The password of a user is its name with "pass" behind it. */
export async function connectTo(member: Reachable, user?: string): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(member));
  onTestFinished(() => client.close());
  if (user !== undefined) {
    expect(await client.send(`HELLO 3 AUTH ${user} ${user}pass`)).toContain("proto");
  }
  return client;
}

export class SecuredCluster {
  readonly cluster: TestCluster;
  readonly leader: TestMember;
  readonly follower: TestMember;
  #token = "";

  private constructor(cluster: TestCluster, leader: TestMember) {
    this.cluster = cluster;
    this.leader = leader;
    this.follower = cluster.members.find((member) => member !== leader) as TestMember;
  }

  static async start(): Promise<SecuredCluster> {
    const cluster = await startTestCluster(3);
    const secured = new SecuredCluster(cluster, await cluster.leader());
    await secured.addRoot("root");
    await secured.change("enable", {});
    const reply = await secured.call("authenticate", { name: "root", password: "rootpass" });
    secured.#token = ((await reply.json()) as { readonly token: string }).token;
    return secured;
  }

  /** A method of etcd's Auth service, or one of another by its whole path, as root. */
  call(path: string, body: object, member: Reachable = this.leader): Promise<Response> {
    const headers = { authorization: this.#token };
    const options = { method: "POST", headers, body: JSON.stringify(body) };
    return fetch(new URL(path, new URL("/v3/auth/", member.clientUrl)), options);
  }

  async change(path: string, body: object): Promise<void> {
    const reply = await this.call(path, body);
    expect(reply.status, await reply.text()).toBe(200);
  }

  async addRoot(name: string): Promise<void> {
    await this.change("user/add", { name, password: `${name}pass` });
    await this.change("user/grant", { user: name, role: "root" });
  }

  /** The follower gets what `send` sends before it has heard of `change`. */
  async unheard<T>(change: () => Promise<unknown>, send: () => Promise<T>): Promise<T> {
    const witness = await connectTo(this.follower, "root");
    await this.cluster.isolate(this.follower);
    await change();
    const sent = send();
    // The second one is read in a later turn than all that was sent before the first.
    await witness.send("PING");
    await witness.send("PING");
    this.cluster.heal();
    return sent;
  }
}
