// Type-level compatibility checks between a released type and the current one, for generated/.
// Types only: nothing runs.

/** Today's type does all that the released one did. */
export declare function fits<Released, _Today extends Released>(): void;

/** Today's type has all names that the released one had. */
export declare function has<Released extends Today, Today>(): Released;

/** For `extends`, which takes no `import(...)` by itself. */
export type Same<Type> = Type;

/** For types with parameters. */
export declare function forAll(check: unknown): void;

type NamesIn<Argument> = Argument extends string | number | bigint | boolean | Function | undefined
  ? never
  : keyof Argument & string;

/**
 * The names in objects that functions take, such as "put.lease". Whoever writes one that is gone is
 * told so by the compiler, though types without it fit.
 */
export type Options<Functions> = {
  [Name in keyof Functions]: Functions[Name] extends (...args: infer Arguments) => unknown
    ? `${Name & string}.${NamesIn<Arguments[number]>}`
    : never;
}[keyof Functions];
