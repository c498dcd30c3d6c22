// Measures the rendering of a template with the given number of instances, for ./run bench config.
// Prints the milliseconds of each of 100 turns, from the list of services to the text.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "configuration/mustache_render.h"
#include "discovery/directory.h"

int main(int argc, char** argv) {
  using namespace muster;
  CHECK(argc == 2);
  const std::uint64_t count = std::strtoull(argv[1], nullptr, 10);
  Services services;
  for (std::uint64_t i = 1; i <= count; ++i) {
    const std::string host = "10.0." + std::to_string(i % 250) + "." + std::to_string(i / 250);
    services["web"].endpoints.put(i, {"web", "n" + std::to_string(i), {host, 8080}});
  }
  const auto list = discovery::Directory(discovery::StoredServices{services}, {}).list();
  const configuration::Sources sources{
      {}, {}, [&](const std::string& name) { return configuration::ready_instances(list, name); }};
  for (int turn = 0; turn < 100; ++turn) {
    const auto began = std::chrono::steady_clock::now();
    const Result<std::string> made = configuration::render_template(
        "upstream web {\n{{#service web}}\n  server {{address}}:{{port}} weight={{weight}};\n"
        "{{/service web}}\n}\n",
        sources);
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
    CHECK(made && made->size() > 30 * count);
    std::printf("%f\n", took.count());
  }
  return 0;
}
