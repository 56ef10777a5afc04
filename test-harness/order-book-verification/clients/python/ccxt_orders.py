"""Reads the cost and average price of orders with unmodified ccxt, through both compatibility APIs of the order book at argv[1]."""

import json
import sys

import ccxt

host = sys.argv[1]
binance = ccxt.binance(
    {"apiKey": "py-ccxt", "secret": "unused", "options": {"fetchMargins": False, "fetchMarkets": {"types": ["spot"]}, "fetchCurrencies": False}}
)
binance.urls["api"] = {**binance.urls["api"], "public": f"http://{host}/api/v3", "private": f"http://{host}/api/v3", "v1": f"http://{host}/api/v3"}
coinbase = ccxt.coinbaseexchange({"apiKey": "py-ccxt-c", "secret": "dW51c2Vk", "password": "unused"})
coinbase.urls["api"] = {"public": f"http://{host}", "private": f"http://{host}"}
result = {}
for exchange in (binance, coinbase):
    exchange.load_markets()
    resting = exchange.create_order("ETH/EUR", "limit", "buy", 1, 100)
    taker = "py-other"
    exchange.apiKey, own = taker, exchange.apiKey
    sold = exchange.create_order("ETH/EUR", "limit", "sell", 0.4, 100)
    exchange.apiKey = own
    order = exchange.fetch_order(resting["id"], "ETH/EUR")
    found = {name: order[name] for name in ("status", "filled", "cost", "average")}
    listed = [each["id"] for each in exchange.fetch_open_orders("ETH/EUR")] == [resting["id"]]
    exchange.cancel_order(resting["id"], "ETH/EUR")
    offered = exchange.create_order("ETH/EUR", "limit", "sell", 0.4, 90)
    exchange.apiKey = taker
    bought = exchange.create_order("ETH/EUR", "limit", "buy", 0.4, 100)
    better = exchange.fetch_order(bought["id"], "ETH/EUR")
    exchange.apiKey = own
    result[exchange.id] = {**found, "listed": listed, "better": [better["cost"], better["average"]]}
print(json.dumps(result))
