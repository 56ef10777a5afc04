"""Buys with an unmodified nautilus_trader node, and prints the fill that its strategy receives."""

import json
import os

from nautilus_trader.adapters.binance import (
    BinanceDataClientConfig,
    BinanceExecClientConfig,
    BinanceLiveDataClientFactory,
    BinanceLiveExecClientFactory,
)
from nautilus_trader.config import InstrumentProviderConfig, LoggingConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode
from nautilus_trader.model.enums import OrderSide
from nautilus_trader.model.identifiers import InstrumentId
from nautilus_trader.trading.strategy import Strategy

HOST = "127.0.0.1:8080"


class BuyOnce(Strategy):
    def on_start(self):
        self.pair = self.cache.instrument(InstrumentId.from_str("BTCEUR.BINANCE"))
        quantity = self.pair.make_qty(0.01)
        self.submit_order(self.order_factory.limit(self.pair.id, OrderSide.BUY, quantity, self.pair.make_price(50_000)))

    def on_order_filled(self, fill):
        print("RESULT", json.dumps({**fill.to_dict(fill), "taker_fee": float(self.pair.taker_fee)}), flush=True)


shared = {
    "api_key": os.environ["API_KEY"],
    "api_secret": os.environ["API_SECRET"],
    "base_url_http": f"http://{HOST}",
    "instrument_provider": InstrumentProviderConfig(load_all=True),
}
data = BinanceDataClientConfig(base_url_ws=f"ws://{HOST}", **shared)
execution = BinanceExecClientConfig(base_url_ws=f"ws://{HOST}/ws-api/v3", base_url_ws_stream=f"ws://{HOST}", **shared)
node = TradingNode(
    TradingNodeConfig(
        logging=LoggingConfig(log_level="WARNING", log_colors=False),
        data_clients={"BINANCE": data},
        exec_clients={"BINANCE": execution},
    )
)
node.trader.add_strategy(BuyOnce())
node.add_data_client_factory("BINANCE", BinanceLiveDataClientFactory)
node.add_exec_client_factory("BINANCE", BinanceLiveExecClientFactory)
node.build()
node.run()
