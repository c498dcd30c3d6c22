// Combines lambdas into a visitor with one lambda for each alternative of a variant.
//
//     std::visit(Overloaded{[&](const Opened& opened) { ... }, [&](const Closed& closed) { ... }},
//                event);
//
// An alternative that no lambda accepts is a compile error.
#pragma once

namespace muster {

template <class... F>
struct Overloaded : F... {
  using F::operator()...;
};
template <class... F>
Overloaded(F...) -> Overloaded<F...>;

}  // namespace muster
