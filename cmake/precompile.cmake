# Precompiled headers, used when MUSTER_PRECOMPILE is on.
#
# They hold library headers only, so a change in the project never rebuilds them. Like batches, they can hide a
# missing #include, which `./run check` detects.

set(precompiled_core
    <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <condition_variable> <deque> <filesystem> <fstream>
    <functional> <future> <list> <map> <memory> <mutex> <optional> <set> <span> <sstream> <string> <string_view>
    <thread> <tuple> <utility> <variant> <vector> <tl/expected.hpp> <nlohmann/json.hpp>)
# Asio and CLI11 define static objects, so only targets that link them anyway can precompile their headers.
set(precompiled_agent ${precompiled_core} <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/post.hpp>
    <asio/steady_timer.hpp> <asio/thread_pool.hpp>)
set(precompiled_cli ${precompiled_core} <CLI/CLI.hpp>)
# A precompiled header must have the optimization level of the target that uses it. Tests and test tools use -O0.
set(precompiled_tool ${precompiled_core})
set(precompiled_test ${precompiled_core} <gtest/gtest.h>)

# Sets `out` to the kind of precompiled header that suits a target, or to nothing.
function(muster_precompiled_kind target out)
  get_target_property(type ${target} TYPE)
  get_target_property(options ${target} COMPILE_OPTIONS)
  if(NOT type MATCHES "^(STATIC_LIBRARY|OBJECT_LIBRARY|EXECUTABLE)$" OR target MATCHES "^(precompiled|muster)_")
    set(${out} "" PARENT_SCOPE)
  elseif(target STREQUAL "agent")
    set(${out} agent PARENT_SCOPE)
  elseif(target STREQUAL "cli")
    set(${out} cli PARENT_SCOPE)
  elseif(NOT "-O0" IN_LIST options)
    set(${out} core PARENT_SCOPE)
  elseif(target MATCHES "^(unit_|driver_)|_tests$")
    set(${out} test PARENT_SCOPE)
  else()
    set(${out} tool PARENT_SCOPE)
  endif()
endfunction()

# Gives each target of a directory and its subdirectories a precompiled header. Call it after the last target.
function(muster_use_precompiled_headers directory)
  if(NOT MUSTER_PRECOMPILE)
    return()
  endif()
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    muster_precompiled_kind(${target} kind)
    if(NOT kind)
      continue()
    endif()
    if(NOT TARGET precompiled_${kind})
      file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/gen/empty.cpp CONTENT "")
      add_library(precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/gen/empty.cpp)
      target_link_libraries(precompiled_${kind} PRIVATE muster_options)
      if(kind MATCHES "^(test|tool)$")
        target_compile_options(precompiled_${kind} PRIVATE -O0)
      endif()
      if(kind STREQUAL "test")
        target_compile_definitions(precompiled_test PRIVATE GTEST_HAS_PTHREAD=1)  # as GTest::gtest does for its users
      endif()
      target_precompile_headers(precompiled_${kind} PRIVATE ${precompiled_${kind}})
    endif()
    target_precompile_headers(${target} REUSE_FROM precompiled_${kind})
  endforeach()
  get_directory_property(subdirectories DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(subdirectory IN LISTS subdirectories)
    muster_use_precompiled_headers(${subdirectory})
  endforeach()
endfunction()

if(MUSTER_PRECOMPILE)
  add_compile_options(-pthread)  # some libraries add it, and a precompiled header needs the same flags as its users
endif()
