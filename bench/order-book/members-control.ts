import { Exchange } from '../../workloads/order-book/exchange/exchange.ts';
import { RECORD_BYTES } from '../../workloads/order-book/exchange/record.ts';
import '../../workloads/order-book/main.ts';

// The program of the book with a matching engine that takes no time: commands are read, checked, replicated and answered, and only counted.
// No engine, however fast, makes members faster than this.

Exchange.prototype.playRecords = function (this: Exchange, records: Uint8Array): void {
  this.sequence += records.length / RECORD_BYTES;
};
