"""Places, reads, replaces, streams and cancels orders with unmodified binance-connector, against the order book at argv[1]."""

import json
import queue
import sys

from binance.error import ClientError
from binance.spot import Spot
from binance.websocket.spot.websocket_stream import SpotWebsocketStreamClient

host = sys.argv[1]
client = Spot(api_key="py-connector", api_secret="unused", base_url=f"http://{host}")
terms = {"symbol": "BTCEUR", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.5"}
events = queue.Queue()
stream = SpotWebsocketStreamClient(stream_url=f"ws://{host}", on_message=lambda _, text: events.put(json.loads(text)))
stream.diff_book_depth(symbol="btceur", speed=100)


def quantity_at(price):
    """Waits for a change of the level, and returns its new quantity."""
    while True:
        for level, quantity in events.get(timeout=20).get("b", []):
            if level == price:
                return quantity


while "result" not in events.get(timeout=20):
    pass
result = {"tested": client.new_order_test(**terms, price="21")}
placed = client.new_order(**terms, price="21", newClientOrderId="py-1")
result["seen"] = quantity_at("21.00000000")
result["read"] = client.get_order("BTCEUR", orderId=placed["orderId"])["status"]
result["open"] = len(client.get_open_orders("BTCEUR"))
replaced = client.cancel_and_replace(
    "BTCEUR", "BUY", "LIMIT", "STOP_ON_FAILURE", cancelOrderId=placed["orderId"], timeInForce="GTC", quantity="0.5", price="22"
)
result["replaced"] = [replaced["cancelResult"], replaced["newOrderResult"]]
result["gone"] = quantity_at("21.00000000")
try:
    client.new_order(**{**terms, "quantity": "0.00001"}, price="21")
except ClientError as error:
    result["rejected"] = [error.status_code, error.error_code]
result["cancelled"] = [order["status"] for order in client.cancel_open_orders("BTCEUR")]
stream.stop()
print(json.dumps(result))
