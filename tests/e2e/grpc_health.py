"""A real gRPC server with the health service: python3 -I grpc_health.py STATES [KEY CERTIFICATE]

It listens on MUSTER_ADDRESS:MUSTER_PORT. STATES is a directory with one file for each service, which holds the
number of its ServingStatus. The file `all` is for the whole server. A service without a file is unknown. -I is
needed because files in this folder have the same names as modules that gRPC imports.
"""
import os
import pathlib
import sys
from concurrent import futures

import grpc

STATES = pathlib.Path(sys.argv[1])


def check(asked, context):
    """Needs no generated code: the request has only one string field, the response one number."""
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
