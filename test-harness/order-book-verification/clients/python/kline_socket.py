"""Prints the first message of python-binance's kline, ticker and mini ticker sockets on the order book at argv[1]."""

import asyncio
import json
import sys

from binance import AsyncClient, BinanceSocketManager

host = sys.argv[1]
AsyncClient.API_URL = f"http://{host}/api"
BinanceSocketManager.STREAM_URL = f"ws://{host}/"


async def first(socket):
    async with socket:
        return await asyncio.wait_for(socket.recv(), timeout=20)


async def main():
    client = await AsyncClient.create()
    sockets = BinanceSocketManager(client)
    messages = await asyncio.gather(
        first(sockets.kline_socket("BTCEUR", interval="1m")),
        first(sockets.symbol_ticker_socket("BTCEUR")),
        first(sockets.symbol_miniticker_socket("BTCEUR")),
    )
    print(json.dumps(messages))
    await client.close_connection()


asyncio.run(main())
