"""Simulates the customers of systemd/examples/shop: shop_clients.py ADDRESS...

Prints a line `TIME KIND NUMBER RESULT` for each request, until the file `stop` exists. No request is retried.
"""
import http.client
import itertools
import os
import random
import socket
import ssl
import sys
import threading
import time

CONTEXT = ssl.create_default_context()
NUMBERS = itertools.count(1)
DOWNLOAD_SECONDS = 25
# (kind, method, path, number of clients, each client's mean pause in seconds)
KINDS = (("version", "GET", "/version", 2, 0.1), ("download", "GET", f"/catalog/{DOWNLOAD_SECONDS}", 4, 1),
         ("order", "POST", "/orders/{}", 1, 0.2), ("invoice", "POST", "/invoices/{}", 1, 5))


def request(method, path):
    connection = http.client.HTTPConnection("shop.example", timeout=30)
    try:
        connection.sock = CONTEXT.wrap_socket(socket.create_connection((random.choice(sys.argv[1:]), 443), 30),
                                              server_hostname="shop.example")
        connection.request(method, path)
        response = connection.getresponse()
        response.read()
        return "ok" if response.status == 200 else response.status
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


def client(kind, method, path, pause):
    while not os.path.exists("stop"):
        number = next(NUMBERS)
        result = request(method, path.format(number))
        os.write(1, f"{time.time():.1f} {kind} {number} {result}\n".encode())
        time.sleep(pause * random.uniform(0.5, 1.5))


for kind, method, path, count, pause in KINDS:
    for _ in range(count):
        threading.Thread(target=client, args=(kind, method, path, pause)).start()
