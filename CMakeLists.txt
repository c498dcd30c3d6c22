cmake_minimum_required(VERSION 4.4)
project(muster LANGUAGES CXX)

# Clang builds the quick tests and the fuzzers, with the standard library of the same GCC.
if(NOT (CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 16) AND
   NOT (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 22))
  message(FATAL_ERROR "muster needs GCC 16 or Clang 22, but ${CMAKE_CXX_COMPILER} is "
                      "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # by itself, it finds only Debian's GCC
  execute_process(COMMAND g++ -dumpversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT gcc_version VERSION_GREATER_EQUAL 16)
    message(FATAL_ERROR "Clang needs the standard library of GCC 16, but g++ is version '${gcc_version}'")
  endif()
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_directory}")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would preprocess every source once more
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
option(MUSTER_TESTS "build the tests" ON)
option(MUSTER_PAGE "embed the page that agents serve at /; needs esbuild" ON)
option(MUSTER_BATCHES "compile sources in batches: all of them sooner, one that changed later" OFF)
option(MUSTER_PRECOMPILE "precompile the headers of libraries; needs clang" OFF)
option(MUSTER_WERROR "treat compiler warnings as errors" OFF)

# A compiler cache makes a second clean build cheap, also in another clone; without one nothing else changes.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER AND NOT MUSTER_PRECOMPILE)  # it does not cache those
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE_PROGRAM})
endif()

find_package(Threads REQUIRED)
find_package(OpenSSL 3 REQUIRED COMPONENTS Crypto SSL)
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_package(yaml-cpp REQUIRED)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
find_package(prometheus-cpp REQUIRED COMPONENTS core)
pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET raft>=0.22.1)
find_library(RAFT_ARCHIVE libraft.a REQUIRED)  # nodes need no package of it: Debian 12 has an older one
# Its sprintf overruns a buffer: failover/consensus/raft_library.cpp has what it calls instead.
execute_process(COMMAND ${CMAKE_OBJCOPY} -D --redefine-sym __sprintf_chk=muster_raft_sprintf ${RAFT_ARCHIVE}
                        ${PROJECT_BINARY_DIR}/libraft.a.new COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${PROJECT_BINARY_DIR}/libraft.a.new ${PROJECT_BINARY_DIR}/libraft.a ONLY_IF_DIFFERENT)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${RAFT_ARCHIVE})
set_target_properties(PkgConfig::RAFT PROPERTIES INTERFACE_LINK_LIBRARIES ${PROJECT_BINARY_DIR}/libraft.a)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(SPDLOG REQUIRED IMPORTED_TARGET spdlog)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
pkg_check_modules(LDNS REQUIRED IMPORTED_TARGET ldns)
find_library(CIVETWEB_LIBRARY civetweb REQUIRED)
# The archive: the shared library loads libxml2 and ICU for formats that muster does not read.
find_library(ARCHIVE_ARCHIVE libarchive.a REQUIRED)
pkg_check_modules(COMPRESSION REQUIRED IMPORTED_TARGET zlib liblzma libzstd nettle)
find_library(BZ2_LIBRARY bz2 REQUIRED)
find_library(UTF8PROC_ARCHIVE libutf8proc.a REQUIRED)  # nodes need no package of it, and its soname changes
find_path(MUSTACHE_HEADER kainjow/mustache.hpp REQUIRED)
find_path(DTL_HEADER dtl/dtl.hpp REQUIRED)
# dtl 1.20 assigns to a member in a const function, which compilers refuse even though nothing calls it.
file(COPY ${DTL_HEADER}/dtl DESTINATION ${PROJECT_BINARY_DIR}/libraries PATTERN Diff.hpp EXCLUDE)
file(READ ${DTL_HEADER}/dtl/Diff.hpp dtl_diff)
string(REPLACE "void enableTrivial () const" "void enableTrivial ()" dtl_diff "${dtl_diff}")
file(CONFIGURE OUTPUT libraries/dtl/Diff.hpp CONTENT "@dtl_diff@" @ONLY)
# Archives: for one function, every agent would else map a dozen shared libraries.
foreach(part time time_zone civil_time strings strings_internal int128 raw_logging_internal base throw_delegate)
  find_library(ABSL_${part} libabsl_${part}.a REQUIRED)
  list(APPEND ABSL_ARCHIVES ${ABSL_${part}})
endforeach()

# For tests: the consensus library from its source, with its assertions on, in the package's place.
set(MUSTER_RAFT_SOURCE "" CACHE PATH "unpacked source of libraft 0.22.1")
set(MUSTER_RAFT PkgConfig::RAFT)
if(MUSTER_RAFT_SOURCE)
  enable_language(C)
  file(GLOB raft_sources ${MUSTER_RAFT_SOURCE}/src/*.c)
  list(FILTER raft_sources EXCLUDE REGEX "/(uv[^/]*|fixture)\\.c$")  # the legacy IO and its tests
  configure_file(${MUSTER_RAFT_SOURCE}/include/raft.h.in ${MUSTER_RAFT_SOURCE}/include/raft.h @ONLY)
  add_library(muster_raft STATIC ${raft_sources})
  target_include_directories(muster_raft SYSTEM PUBLIC ${MUSTER_RAFT_SOURCE}/include)
  target_compile_definitions(muster_raft PRIVATE V0_ENABLED)
  target_compile_options(muster_raft PRIVATE -UNDEBUG -w)
  set(MUSTER_RAFT muster_raft)
endif()

# Warnings are for our own code only: libraries come in as system headers.
add_library(muster_options INTERFACE)
target_compile_options(muster_options INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wshadow
                                                -Werror=switch  # a forgotten value of an enum
                                                $<$<BOOL:${MUSTER_WERROR}>:-Werror>)
if(MUSTER_BATCHES)  # as if each source were the main file and saw no other: builds without it check
  target_compile_options(muster_options INTERFACE -Wno-shadow
                                                  $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()
# As on x86-64. On arm64, `char` is unsigned by default. base/error.h asserts it.
target_compile_options(muster_options INTERFACE -fsigned-char)
# GCC collects its garbage from 128 MiB on, which the headers alone fill.
target_compile_options(muster_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=786432>)
target_include_directories(muster_options INTERFACE ${PROJECT_SOURCE_DIR})
# Debian's Abseil and ldns include <ciso646> and <cstdbool>, which warn that they are obsolete.
target_compile_options(muster_options INTERFACE -Wno-cpp)
# How Asio allocates would else depend on whether another header of C++ comes before its own: one source would free
# what another one allocated otherwise.
target_compile_definitions(muster_options INTERFACE ASIO_STANDALONE ASIO_NO_DEPRECATED
                                                   ASIO_SEPARATE_COMPILATION ASIO_HAS_STD_ALIGNED_ALLOC)
# Asio 1.22 does not detect coroutines when clang is used with libstdc++.
target_compile_definitions(muster_options INTERFACE
                           $<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_CO_AWAIT ASIO_HAS_STD_COROUTINE>)

include(cmake/precompile.cmake)

# One library a folder, in two targets. cmake/rooms.json has the folders with their rooms, and says which
# files are drivers: by the first word of their names, or by their room. Every other file is pure.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/rooms.json)
file(READ cmake/rooms.json rooms)
function(muster_read_rooms)
  string(JSON count LENGTH "${rooms}" rooms)
  math(EXPR last "${count} - 1")
  foreach(index RANGE ${last})
    string(JSON room GET "${rooms}" rooms ${index} room)
    string(REGEX REPLACE "/.*" "" folder ${room})
    list(APPEND folders ${folder})
  endforeach()
  list(REMOVE_DUPLICATES folders)
  set(MUSTER_FOLDERS ${folders} PARENT_SCOPE)

  string(JSON count LENGTH "${rooms}" drivers)
  math(EXPR last "${count} - 1")
  foreach(index RANGE ${last})
    string(JSON prefix MEMBER "${rooms}" drivers ${index})
    list(APPEND patterns "/${prefix}_[^/]*$")
  endforeach()
  string(JSON count LENGTH "${rooms}" drivers_in)
  while(count GREATER 0)
    math(EXPR count "${count} - 1")
    string(JSON room GET "${rooms}" drivers_in ${count})
    list(APPEND patterns "^${PROJECT_SOURCE_DIR}/${room}/[^/]*$")
  endwhile()
  list(JOIN patterns "|" patterns)
  set(MUSTER_DRIVERS "${patterns}" PARENT_SCOPE)
endfunction()
muster_read_rooms()

function(muster_split files pure_out driver_out)
  set(pure)
  set(drivers)
  foreach(file IN LISTS ${files})
    if(file MATCHES "${MUSTER_DRIVERS}")
      list(APPEND drivers ${file})
    else()
      list(APPEND pure ${file})
    endif()
  endforeach()
  set(${pure_out} ${pure} PARENT_SCOPE)
  set(${driver_out} ${drivers} PARENT_SCOPE)
endfunction()

# With MUSTER_BATCHES, those sources of the target that go together are compiled as one.
function(muster_batches target)
  if(MUSTER_BATCHES)
    set_property(GLOBAL APPEND PROPERTY MUSTER_BATCHED_TARGETS ${target})
  endif()
endfunction()

# The API and the parsers mostly wait for people and the network. They are optimized for size, which compiles sooner.
set(MUSTER_SMALL "/(api|cli|agent/(config|consul)|alerting/(config|gotemplate|receivers)|workloads/spec)/[^/]*$")

# Call it after the last muster_batches(). One run of the script for all targets reads each header once.
function(muster_assign_batches)
  get_property(targets GLOBAL PROPERTY MUSTER_BATCHED_TARGETS)
  set(lines "")
  foreach(target IN LISTS targets)
    get_target_property(sources ${target} SOURCES)
    set(small ${sources})
    list(FILTER small INCLUDE REGEX "${MUSTER_SMALL}")
    if(small AND target MATCHES "_core$" AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
      string(APPEND lines "${target}.small;${small}\n")
      set(others ${sources})
      list(REMOVE_ITEM others ${small})
      if(others)
        string(APPEND lines "${target};${others}\n")
      endif()
    else()
      string(APPEND lines "${target};${sources}\n")
    endif()
    set_property(TARGET ${target} PROPERTY SOURCES)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
  endforeach()
  # Batches depend on the names and includes in the files, so every edit assigns them again.
  list(TRANSFORM MUSTER_FOLDERS APPEND "/*.h" OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE headers ${patterns} tests/*.h)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/batches.py ${headers})
  file(WRITE ${PROJECT_BINARY_DIR}/batched_sources.txt "${lines}")
  execute_process(COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/batches.py ${PROJECT_BINARY_DIR}/batches
                  INPUT_FILE ${PROJECT_BINARY_DIR}/batched_sources.txt
                  OUTPUT_VARIABLE places OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  foreach(place IN LISTS places)
    string(REGEX MATCH "^([^=.]+)([^=]*)=(.+)$" place ${place})
    target_sources(${CMAKE_MATCH_1} PRIVATE ${CMAKE_MATCH_3})
    if(CMAKE_MATCH_2)
      set_source_files_properties(${CMAKE_MATCH_3} PROPERTIES COMPILE_OPTIONS -Os)
    endif()
  endforeach()
endfunction()

# muster_library(TARGET SOURCES... HEADERS... LINK...): without sources, it only stands for what it links.
function(muster_library target)
  cmake_parse_arguments(arg "" "" "SOURCES;HEADERS;LINK" ${ARGN})
  if(NOT arg_SOURCES)
    add_library(${target} INTERFACE)
    target_link_libraries(${target} INTERFACE ${arg_LINK})
    return()
  endif()
  add_library(${target} STATIC ${arg_SOURCES})
  target_sources(${target} PUBLIC FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}
                                  FILES ${arg_HEADERS})
  target_link_libraries(${target} PUBLIC muster_options ${arg_LINK})
  muster_batches(${target})
endfunction()

# muster_folder(NAME PURE_LINK ... DRIVER_LINK ...): NAME_core and NAME.
function(muster_folder folder)
  cmake_parse_arguments(arg "" "" "PURE_LINK;DRIVER_LINK" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${folder}/*.h)
  list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
  muster_split(sources pure_sources driver_sources)
  muster_split(headers pure_headers driver_headers)
  if(folder STREQUAL "failover")  # the one core that wraps a library: raft_* does no IO
    foreach(kind sources headers)
      set(engine ${driver_${kind}})
      list(FILTER engine INCLUDE REGEX "/raft_[^/]*$")
      list(FILTER driver_${kind} EXCLUDE REGEX "/raft_[^/]*$")
      list(APPEND pure_${kind} ${engine})
    endforeach()
  endif()
  muster_library(${folder}_core SOURCES ${pure_sources} HEADERS ${pure_headers}
                 LINK ${arg_PURE_LINK})
  muster_library(${folder} SOURCES ${driver_sources} HEADERS ${driver_headers}
                 LINK ${folder}_core ${arg_DRIVER_LINK})
endfunction()

muster_folder(base DRIVER_LINK protobuf::libprotobuf-lite yaml-cpp PkgConfig::CURL PkgConfig::SQLITE
              PkgConfig::SYSTEMD PkgConfig::RE2 OpenSSL::SSL OpenSSL::Crypto ${ABSL_ARCHIVES})
muster_folder(collector PURE_LINK base_core DRIVER_LINK base prometheus-cpp::core PkgConfig::ISAL
              Threads::Threads)
muster_folder(health PURE_LINK base_core DRIVER_LINK base PkgConfig::LDNS OpenSSL::Crypto Threads::Threads)
muster_folder(identity PURE_LINK base_core DRIVER_LINK base OpenSSL::SSL OpenSSL::Crypto)
muster_folder(workloads PURE_LINK base_core DRIVER_LINK base ${ARCHIVE_ARCHIVE} PkgConfig::COMPRESSION ${BZ2_LIBRARY})
muster_folder(failover PURE_LINK workloads_core ${MUSTER_RAFT} DRIVER_LINK base OpenSSL::Crypto)
muster_folder(discovery PURE_LINK failover_core DRIVER_LINK base workloads PkgConfig::LDNS OpenSSL::SSL Threads::Threads)
muster_folder(configuration PURE_LINK discovery_core DRIVER_LINK base workloads)
muster_folder(alerting PURE_LINK ${UTF8PROC_ARCHIVE} base_core identity_core
              DRIVER_LINK base collector_core workloads_core OpenSSL::Crypto)
muster_folder(api PURE_LINK collector_core health_core identity_core failover_core discovery_core
              configuration_core alerting_core)
muster_folder(agent PURE_LINK api_core
              DRIVER_LINK collector health identity workloads failover discovery configuration alerting ${CIVETWEB_LIBRARY}
              PkgConfig::SPDLOG PkgConfig::RE2 PkgConfig::CRYPT Threads::Threads)
muster_folder(cli PURE_LINK api_core DRIVER_LINK agent)
target_include_directories(cli SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/libraries)
# The command line waits for people and the network, so it is optimized for size, which compiles faster.
target_compile_options(cli PRIVATE $<$<CONFIG:RelWithDebInfo>:-Os>)

# What every agent serves as it is: docs/openapi.yaml and the page.
set(embedded ${PROJECT_BINARY_DIR}/gen/embedded.cpp)
if(MUSTER_PAGE)
  find_program(ESBUILD_PROGRAM esbuild REQUIRED)
  file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS dashboards/page/*)
  set(page_options --page ${PROJECT_SOURCE_DIR}/dashboards/page --esbuild ${ESBUILD_PROGRAM})
endif()
add_custom_command(OUTPUT ${embedded} DEPENDS cmake/embed.py docs/openapi.yaml ${page_sources} VERBATIM
                   COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/embed.py ${embedded}
                           ${PROJECT_SOURCE_DIR}/docs/openapi.yaml ${page_options})
add_library(api_embedded STATIC ${embedded})
target_link_libraries(api_embedded PRIVATE muster_options)
target_compile_options(api_embedded PRIVATE -Wno-overlength-strings)
target_link_libraries(api_core PUBLIC api_embedded)

add_executable(muster cli/main.cpp)
target_link_libraries(muster PRIVATE cli)
set_target_properties(muster PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
include(cmake/install.cmake)

if(MUSTER_TESTS)
  # What libprotobuf makes of wire.proto, for tests. Generated code is a library's, not ours: no warnings.
  add_library(muster_wire STATIC EXCLUDE_FROM_ALL)
  protobuf_generate(TARGET muster_wire LANGUAGE cpp PROTOS ${PROJECT_SOURCE_DIR}/base/wire/wire.proto
                    IMPORT_DIRS ${PROJECT_SOURCE_DIR} PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/gen)
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/gen)
  target_include_directories(muster_wire SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/gen)
  target_link_libraries(muster_wire PUBLIC protobuf::libprotobuf-lite)

  enable_testing()
  add_subdirectory(tests)
endif()

muster_assign_batches()
muster_use_precompiled_headers(${PROJECT_SOURCE_DIR})
