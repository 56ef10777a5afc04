import exchange.core2.core.ExchangeApi;
import exchange.core2.core.ExchangeCore;
import exchange.core2.core.common.*;
import exchange.core2.core.common.api.*;
import exchange.core2.core.common.api.binary.BatchAddSymbolsCommand;
import exchange.core2.core.common.cmd.*;
import exchange.core2.core.common.config.*;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;

/** Does what play.ts does, with exchange-core, its risk checks and fees, and no journal. */
public class Play {
  static final int RECORD_BYTES = 40, PLACE = 1, SYMBOLS = 4, EUR = 100;
  static long trades, rejected;

  public static void main(String[] args) throws Exception {
    ByteBuffer records = ByteBuffer.wrap(Files.readAllBytes(Path.of(args[0]))).order(ByteOrder.LITTLE_ENDIAN);
    int warmUp = Integer.parseInt(args[2]), count = records.limit() / RECORD_BYTES;
    resolveCancellations(records, count);
    // The library's settings for throughput, with one shard of each engine because the machine has two cores.
    var performance = PerformanceConfiguration.throughputPerformanceBuilder().matchingEnginesNum(1).riskEnginesNum(1)
        .threadFactory(Thread.ofPlatform().daemon().factory()).waitStrategy(CoreWaitStrategy.valueOf(args[3])).build();
    var core = ExchangeCore.builder().resultsConsumer((command, sequence) -> count(command))
        .exchangeConfiguration(ExchangeConfiguration.defaultBuilder().performanceCfg(performance).build()).build();
    core.startup();
    ExchangeApi api = core.getApi();
    fund(api, Integer.parseInt(args[1]));
    play(api, records, 0, warmUp);
    long started = System.nanoTime();
    play(api, records, warmUp, count);
    long perSecond = (count - warmUp) * 1_000_000_000L / (System.nanoTime() - started);
    System.out.printf("{\"perSecond\":%d,\"rejected\":%d,\"trades\":%d}%n", perSecond, rejected, trades);
    System.exit(0);
  }

  /** exchange-core cancels by order ID and symbol, so write those over each client order ID before the clock starts. */
  static void resolveCancellations(ByteBuffer records, int count) {
    var placed = new HashMap<Long, Integer>();
    for (int index = 0, at = 0; index < count; index++, at += RECORD_BYTES) {
      long key = records.getInt(at + 4) * 100_000_000L + records.getInt(at + 8);
      if (records.get(at) == PLACE) placed.put(key, index);
      int order = records.get(at) == PLACE ? index : placed.remove(key);
      records.putLong(at + 8, order + 1).putShort(at + 2, records.getShort(order * RECORD_BYTES + 2));
    }
  }

  static void fund(ExchangeApi api, int accounts) throws Exception {
    for (int symbol = 0; symbol < SYMBOLS; symbol++) {
      var specification = CoreSymbolSpecification.builder().symbolId(symbol).type(SymbolType.CURRENCY_EXCHANGE_PAIR)
          .baseCurrency(symbol).quoteCurrency(EUR).baseScaleK(1_000).quoteScaleK(10).makerFee(1_000).takerFee(2_000).build();
      api.submitBinaryDataAsync(new BatchAddSymbolsCommand(specification)).get();
    }
    long transfer = 0;
    for (int account = 1; account <= accounts; account++) {
      api.submitCommand(ApiAddUser.builder().uid(account).build());
      for (int asset = 0; asset <= SYMBOLS; asset++) {
        api.submitCommand(ApiAdjustUserBalance.builder().uid(account).currency(asset == SYMBOLS ? EUR : asset)
            .amount(1_000_000_000_000L).transactionId(++transfer).build());
      }
    }
  }

  static void play(ExchangeApi api, ByteBuffer records, int from, int to) throws Exception {
    for (int at = from * RECORD_BYTES; at < to * RECORD_BYTES; at += RECORD_BYTES) {
      int terms = records.get(at + 1), symbol = records.getShort(at + 2), account = records.getInt(at + 4);
      long id = records.getLong(at + 8), price = records.getInt(at + 16), lots = records.getInt(at + 20);
      if (records.get(at) != PLACE) {
        api.cancelOrder(0, 0, 0, id, symbol, account);
        continue;
      }
      OrderAction side = (terms & 1) == 0 ? OrderAction.BID : OrderAction.ASK;
      api.placeNewOrder(0, 0, 0, id, 0, price, price, lots, side, terms >> 2 == 0 ? OrderType.GTC : OrderType.IOC, symbol, account);
    }
    api.submitCommandAsync(ApiNop.builder().build()).get();
  }

  static void count(OrderCommand command) {
    if (command.resultCode != CommandResultCode.SUCCESS && command.resultCode != CommandResultCode.ACCEPTED) rejected++;
    for (MatcherTradeEvent event = command.matcherEvent; event != null; event = event.nextEvent) {
      if (event.eventType == MatcherEventType.TRADE) trades++;
    }
  }
}
