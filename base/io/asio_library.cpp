// Compiles the non-template parts of Asio, once for the whole program (ASIO_SEPARATE_COMPILATION).
#include <asio/impl/src.hpp>
