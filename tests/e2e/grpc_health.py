"""A real gRPC server that says how it is: python3 -I grpc_health.py STATES [KEY CERTIFICATE]

Listens at MUSTER_ADDRESS:MUSTER_PORT. STATES is a directory with a file for each service (`all`: the server as
a whole), which holds the number of its ServingStatus; what has no file is not known. -I: beside this file lie
others that are called as modules of gRPC's.
"""
import os
import pathlib
import sys
from concurrent import futures

import grpc

STATES = pathlib.Path(sys.argv[1])


def check(asked, context):
    """Both messages have one field, so that nobody needs generated code: a text, and a number."""
    state = STATES / (asked[2:].decode() or "all")
    if not state.exists():
        context.abort(grpc.StatusCode.NOT_FOUND, "unknown service")
    return bytes([0x08, int(state.read_text())])


server = grpc.server(futures.ThreadPoolExecutor(2))
server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(
    "grpc.health.v1.Health", {"Check": grpc.unary_unary_rpc_method_handler(check)})])
PLACE = f"{os.environ['MUSTER_ADDRESS']}:{os.environ['MUSTER_PORT']}"
if pair := tuple(pathlib.Path(file).read_bytes() for file in sys.argv[2:]):
    server.add_secure_port(PLACE, grpc.ssl_server_credentials([pair]))
else:
    server.add_insecure_port(PLACE)
server.start()
server.wait_for_termination()
