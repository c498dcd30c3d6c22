#!/usr/bin/python3
"""Runs a program for which some system calls fail with ENOSYS, as on an old kernel.

without_calls.py NUMBER[,NUMBER...] COMMAND...
"""
import ctypes
import errno
import os
import struct
import sys

NO_NEW_PRIVILEGES, SECCOMP, FILTER = 38, 22, 2  # from prctl(2)
LOAD, EQUAL, RETURN = 0x20, 0x15, 0x06  # from linux/bpf_common.h
FAIL, ALLOW = 0x0005_0000 | errno.ENOSYS, 0x7fff_0000  # from linux/seccomp.h


class Program(ctypes.Structure):
    _fields_ = [("length", ctypes.c_ushort), ("steps", ctypes.c_void_p)]


def main():
    steps = [(LOAD, 0, 0, 0)]
    for number in sys.argv[1].split(","):
        steps += [(EQUAL, 0, 1, int(number)), (RETURN, 0, 0, FAIL)]
    code = b"".join(struct.pack("HBBI", *step) for step in (*steps, (RETURN, 0, 0, ALLOW)))
    buffer = ctypes.create_string_buffer(code, len(code))
    program = Program(len(code) // 8, ctypes.addressof(buffer))
    library = ctypes.CDLL(None, use_errno=True)
    if library.prctl(NO_NEW_PRIVILEGES, 1, 0, 0, 0) or \
            library.prctl(SECCOMP, FILTER, ctypes.byref(program)):
        sys.exit(f"without_calls.py: {os.strerror(ctypes.get_errno())}")
    os.execvp(sys.argv[2], sys.argv[2:])


if __name__ == "__main__":
    main()
