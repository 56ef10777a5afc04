"""Sends a client order ID with ":" and "/" through python-binance to argv[1], with the API key and secret in argv[2] and argv[3]."""

import asyncio
import json
import sys

from binance import AsyncClient, BinanceAPIException

host, key, secret = sys.argv[1:]
AsyncClient.API_URL = f"http://{host}/api"
AsyncClient.WS_API_URL = f"ws://{host}/ws-api/v3"
AsyncClient.WS_FUTURES_URL = f"ws://{host}/unused"
ORDER = {"symbol": "BTCEUR", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "7"}


async def outcome(request):
    try:
        return (await request)["clientOrderId"]
    except BinanceAPIException as error:
        return error.code


async def main():
    client = await AsyncClient.create(api_key=key, api_secret=secret)
    results = {
        "form": await outcome(client.create_order(**ORDER, newClientOrderId="a:b/c")),
        "webSocket": await outcome(client.ws_create_order(**ORDER, newClientOrderId="a:b/c")),
        "query": await outcome(client.get_order(symbol="BTCEUR", origClientOrderId="a:b/c")),
    }
    print(json.dumps(results))
    await client.close_connection()


asyncio.run(main())
