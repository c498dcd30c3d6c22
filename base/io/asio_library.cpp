// What Asio has that is no template, compiled here alone (ASIO_SEPARATE_COMPILATION).
#include <asio/impl/src.hpp>
