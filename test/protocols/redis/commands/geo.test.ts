import { expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import {
  arcsine,
  cosine,
  distanceOf,
  sine,
} from "../../../../src/protocols/redis/commands/geo/distance.ts";
import { positionOf, scoreOf } from "../../../../src/protocols/redis/commands/geo/hash.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { checkLines } from "../support/command-lines.ts";
import { CommandWorld } from "../support/command-world.ts";

it("adds and finds positions", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `GEOADD sicily 13.361389 38.115556 Palermo 15.087269 37.502669 Catania -> 2
     GEOADD sicily NX 0 0 Palermo -> 0
     ZSCORE sicily Palermo -> 3479099956230698
     GEODIST sicily Palermo Catania -> "166274.1516"
     GEODIST sicily Palermo Catania km -> "166.2742"
     GEODIST sicily Palermo nowhere -> null
     GEOHASH sicily Palermo nowhere Catania -> ["sqc8b49rny0", null, "sqdtr74hyu0"]
     GEOPOS sicily Catania nowhere -> [[15.087267458438873, 37.50266842333162], null]
     GEOSEARCH sicily FROMLONLAT 15 37 BYRADIUS 200 km ASC -> ["Catania", "Palermo"]
     GEOSEARCH sicily FROMLONLAT 15 37 BYRADIUS 200 km COUNT 1 DESC -> ["Palermo"]
     GEOSEARCH sicily FROMMEMBER Catania BYBOX 9 9 km WITHHASH -> [["Catania", 3479447370796909]]
     GEORADIUS sicily 15 37 100 km WITHDIST -> [["Catania", "56.4413"]]
     GEORADIUSBYMEMBER_RO sicily Palermo 10 m -> ["Palermo"]
     GEOSEARCHSTORE near sicily FROMLONLAT 15 37 BYRADIUS 100 km -> 1
     GEOPOS near Catania -> [[15.087267458438873, 37.50266842333162]]
     GEORADIUS sicily 15 37 1 m STORE near -> 0
     ZCARD near -> 0
     GEOADD sicily 200 100 x -> "ERR invalid longitude,latitude pair 200.000000,100.000000"
     GEODIST sicily Palermo Catania yd -> "ERR unsupported unit provided. please use M, KM, FT, MI"
     GEOSEARCH sicily FROMMEMBER x BYRADIUS 1 m -> "ERR could not decode requested zset member"
     GEORADIUS sicily 1 1 1 m ANY -> "ERR the ANY argument requires COUNT argument"
     GEOSEARCH sicily FROMLONLAT 1 1 BYRADIUS -1 m -> "ERR radius cannot be negative"`,
  );
});

it("finds what a look at every member finds, at the poles and the date line too", () => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const random = () => rng.next() / 2 ** 32;
  const world = new CommandWorld();
  const positions = Array.from({ length: 600 }, (_, at) => {
    // A third of them each: anywhere, near a pole, near the date line.
    const longitude = at % 3 === 2 ? 180 - random() * 3 : random() * 360 - 180;
    const latitude = at % 3 === 1 ? 85.05 - random() * 4 : random() * 170 - 85;
    const isMirrored = random() < 0.5;
    return {
      longitude: isMirrored ? -longitude : longitude,
      latitude: isMirrored ? -latitude : latitude,
    };
  });
  const rows = positions.flatMap(({ longitude, latitude }, at) => [longitude, latitude, `m${at}`]);
  world.run("GEOADD", "k", ...rows);
  for (let search = 0; search < 40; search++) {
    const center = positions[Math.floor(random() * positions.length)] as (typeof positions)[0];
    const radius = 10 ** (3 + random() * 4.2);
    const { longitude, latitude } = center;
    const found = world.run(
      "GEOSEARCH",
      "k",
      "FROMLONLAT",
      longitude,
      latitude,
      "BYRADIUS",
      radius,
      "m",
    ) as string[];
    const expected = positions.flatMap((position, at) =>
      distanceOf(center, positionOf(scoreOf(position))) <= radius ? [`m${at}`] : [],
    );
    expect([seed, center, radius, found.sort()]).toEqual([seed, center, radius, expected.sort()]);
  }
});

it("calculates as Math does, but for the last bits", () => {
  for (let angle = -3.14; angle < 3.14; angle += 0.01) {
    expect(sine(angle)).toBeCloseTo(Math.sin(angle), 14);
    expect(cosine(angle / 2)).toBeCloseTo(Math.cos(angle / 2), 14);
    expect(arcsine(Math.abs(angle) / 3.14)).toBeCloseTo(Math.asin(Math.abs(angle) / 3.14), 13);
  }
});
