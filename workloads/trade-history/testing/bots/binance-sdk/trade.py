"""Buys over the WebSocket API of Binance's unmodified SDK, and prints the response and the fill."""

import asyncio
import json
import os

from binance_common.configuration import ConfigurationRestAPI, ConfigurationWebSocketAPI, ConfigurationWebSocketStreams
from binance_sdk_spot.spot import Spot

HOST = "127.0.0.1:8080"
KEY = {"api_key": os.environ["API_KEY"], "api_secret": os.environ["API_SECRET"]}


async def main():
    api = Spot(
        ConfigurationRestAPI(base_path=f"http://{HOST}", **KEY),
        ConfigurationWebSocketAPI(stream_url=f"ws://{HOST}/ws-api/v3", **KEY),
        ConfigurationWebSocketStreams(stream_url=f"ws://{HOST}"),
    ).websocket_api
    await api.create_connection()
    events = asyncio.Queue()
    subscription = await api.user_data_stream_subscribe_signature()
    subscription.stream.on("message", events.put_nowait)
    response = await api.order_place(symbol="BTCEUR", side="BUY", type="MARKET", quantity=0.01)
    order = response.data().result.to_dict()
    event = {}
    while event.get("x") != "TRADE":
        event = (await events.get()).actual_instance.to_dict()
    print("RESULT", json.dumps({"order": order, "fill": event}))
    await api.close_connection()


asyncio.run(asyncio.wait_for(main(), timeout=120))
