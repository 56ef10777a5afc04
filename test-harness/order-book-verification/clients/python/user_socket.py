"""Reads the user socket of the unmodified python-binance at argv[1], with the API key and secret in argv[2] and argv[3]."""

import asyncio
import json
import sys

from binance import AsyncClient, BinanceSocketManager

host, key, secret = sys.argv[1:]
AsyncClient.API_URL = f"http://{host}/api"
AsyncClient.WS_API_URL = f"ws://{host}/ws-api/v3"
AsyncClient.WS_FUTURES_URL = f"ws://{host}/unused"
BinanceSocketManager.STREAM_URL = f"ws://{host}/"


async def main():
    client = await AsyncClient.create(api_key=key, api_secret=secret)
    async with BinanceSocketManager(client).user_socket() as socket:
        terms = {"symbol": "BTCEUR", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": 2.0, "price": "7"}
        placed = await client.ws_create_order(**terms)
        await client.cancel_order(symbol="BTCEUR", orderId=placed["orderId"])
        events = [await asyncio.wait_for(socket.recv(), timeout=20) for _ in range(4)]
    print(json.dumps(events))
    await client.close_connection()


asyncio.run(main())
