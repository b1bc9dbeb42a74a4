// The base of errors that are part of the usual flow, and thrown all the time. They are instances
// of Error, but V8 does not make them: it would look at the stack, even to record none of it.

function Stackless(this: Error, message: string): void {
  this.message = message;
}
Stackless.prototype = Object.create(Error.prototype) as Error;

export const StacklessError = Stackless as unknown as new (message: string) => Error;
