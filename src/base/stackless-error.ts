// The base class of errors that are thrown as ordinary control flow. They are instances of Error,
// but bypass its constructor, which walks the stack even when it records no frame.

function Stackless(this: Error, message: string): void {
  this.message = message;
}
Stackless.prototype = Object.create(Error.prototype) as Error;

export const StacklessError = Stackless as unknown as new (message: string) => Error;
