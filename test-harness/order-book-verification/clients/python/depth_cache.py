"""Tracks the order book at argv[1] with the unmodified DepthCacheManager of python-binance, until a bid of 1.00 appears."""

import asyncio
import json
import sys

from binance import AsyncClient, BinanceSocketManager, DepthCacheManager

host = sys.argv[1]
AsyncClient.API_URL = f"http://{host}/api"
BinanceSocketManager.STREAM_URL = f"ws://{host}/"


async def main():
    client = await AsyncClient.create(api_key="py-binance", api_secret="unused")
    async with DepthCacheManager(client, symbol="BTCEUR", limit=5000, ws_interval=100) as cache:

        async def until(holds):
            while True:
                depth = await asyncio.wait_for(cache.recv(), timeout=20)
                if holds([price for price, _ in depth.get_bids()]):
                    return depth

        terms = {"symbol": "BTCEUR", "quantity": "0.5", "price": "31"}
        await client.create_test_order(side="BUY", type="LIMIT", timeInForce="GTC", **terms)
        placed = await client.order_limit_buy(**terms)
        await until(lambda bids: 31.0 in bids)
        read = await client.get_order(symbol="BTCEUR", orderId=placed["orderId"])
        await client.cancel_order(symbol="BTCEUR", orderId=placed["orderId"])
        await until(lambda bids: 31.0 not in bids)
        print(json.dumps({"read": read["status"]}), flush=True)
        depth = await until(lambda bids: 1.0 in bids)
        print(json.dumps({"bids": depth.get_bids(), "asks": depth.get_asks()}), flush=True)
    await client.close_connection()


asyncio.run(main())
