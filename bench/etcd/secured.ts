// Rows on clusters as they run in production: mutual TLS for clients and between members, and a
// user whose role grants a prefix.

import { createSecureContext } from "node:tls";
import { prefixEnd, utf8 } from "../../src/base/index.ts";
import { methods, type UnaryMethod } from "../../src/client/transport/methods.ts";
import { AuthUserAddRequest, PermissionType } from "../../src/wire/index.ts";
import { CertificateFolder } from "../../test/support/certificates.ts";
import { type Effort, measure, type RowFigures, withSystems } from "../harness/measure.ts";
import { type Row, rowNamed } from "./rows.ts";
import type { System } from "../harness/systems.ts";
import { ask } from "./workloads.ts";

const login = { name: "bench", password: "bench" };

export const securedRows: readonly Row[] = [
  "put, 1",
  "put, 100",
  "linearizable range, 1",
  "linearizable range, 100",
  "range of 1000 keys after random puts, 10",
].map((name) => ({ ...rowNamed(name), name: `${name}, secured` }));

/** Turns authentication on, and returns a token of the user. */
async function logIn({ endpoints }: System): Promise<string> {
  const call = async <Request, Response>(
    { path, encode, decode }: UnaryMethod<Request, Response>,
    request: Request,
  ): Promise<Response> => decode(await ask(endpoints, path, encode(request)));
  for (const name of ["root", login.name]) {
    await call(methods.userAdd, AuthUserAddRequest.create({ ...login, name }));
    await call(methods.roleAdd, { name });
    await call(methods.userGrantRole, { user: name, role: name });
  }
  const key = utf8("bench/");
  const perm = { permType: PermissionType.READWRITE, key, rangeEnd: prefixEnd(key) as Uint8Array };
  await call(methods.roleGrantPermission, { name: login.name, perm });
  await call(methods.authEnable, {});
  return (await call(methods.authenticate, login)).token;
}

export async function measureSecured(
  rows: readonly Row[],
  nodes: number,
  effort: Effort,
): Promise<readonly RowFigures[]> {
  using folder = new CertificateFolder();
  const authority = folder.authority("authority");
  const { cert, key } = authority.leaf("client");
  const secureContext = createSecureContext({ ca: authority.cert, cert, key });
  const measureAll = async (systems: readonly System[]): Promise<RowFigures[]> => {
    const tokens = await Promise.all(systems.map(logIn));
    const figures: RowFigures[] = [];
    for (const row of rows) {
      const ofRow = await measure(row, systems, effort, (system) => {
        const token = tokens[systems.indexOf(system)] as string;
        return row.run(system.tlsEndpoints, effort.keys, effort.seconds, { secureContext, token });
      });
      figures.push(...ofRow);
    }
    return figures;
  };
  const tls = { caFile: authority.caFile, ...authority.leaf("member") };
  return await withSystems(nodes, effort.keys, measureAll, { tls });
}
