// Fuzzes the unpacking of artifacts, which must write nothing outside their directory. The input of
// libFuzzer's entry point is an archive.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iterator>

#include "tests/driver/temp_dir.h"
#include "workloads/artifacts/archive_unpack.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  namespace fs = std::filesystem;
  const TempDir top;
  fs::create_directories(top.file("a/files"));
  write_file(top.file("archive"), {reinterpret_cast<const char*>(data), size});
  std::uint64_t reserved = 0;
  const Status unpacked =
      workloads::unpack_archive(top.file("archive"), top.file("a/files"), [&](std::uint64_t bytes) {
        return (reserved += bytes) < (1U << 20) ? Status() : fail(Code::Exhausted, "full");
      });
  CHECK(std::distance(fs::directory_iterator(top.path()), {}) == 2);
  CHECK(std::distance(fs::directory_iterator(top.file("a")), {}) == 1);
  if (!unpacked) return 0;
  const std::string root = fs::canonical(top.file("a/files"));
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    std::error_code dangling;
    const std::string target = fs::canonical(entry.path(), dangling);
    CHECK(dangling || target.starts_with(root));
  }
  return 0;
}
