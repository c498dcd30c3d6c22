find_package(GTest REQUIRED)
include(GoogleTest)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Tests run once for each time that they are compiled, and spend their time in the product, which stays optimized.
set(MUSTER_TEST_OPTIONS $<$<CONFIG:RelWithDebInfo>:-O0>)
# What the optimizer of g++ 12 wrongly suspects in the standard library depends on which tests share a batch.
foreach(warning array-bounds free-nonheap-object maybe-uninitialized nonnull restrict stringop-overflow
                stringop-overread use-after-free)
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-error=${warning}>)
endforeach()
if(MUSTER_PRECOMPILE)
  set(MUSTER_TEST_OPTIONS -O0)
endif()

# Tests in virtual time run with the CPU time that other tests leave, so that is what limits them.
set(cpu_limit ${CMAKE_CURRENT_SOURCE_DIR}/cpu_limit.sh)
set(unit_limit ${cpu_limit} 300)
set(sim_limit ${cpu_limit} 400)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(unit_limit ${cpu_limit} 1500)
endif()
if(NOT CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  set(sim_limit ${cpu_limit} 6000)
endif()

# tests/unit/<room>/<file>_test.cpp: virtual time, no IO, links the pure half of the folder.
foreach(folder IN LISTS MUSTER_FOLDERS)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS unit/${folder}/*_test.cpp)
  if(sources)
    add_executable(unit_${folder} ${sources})
    muster_batches(unit_${folder})
    target_compile_options(unit_${folder} PRIVATE ${MUSTER_TEST_OPTIONS})
    target_link_libraries(unit_${folder} PRIVATE ${folder}_core GTest::gtest_main)
    set_target_properties(unit_${folder} PROPERTIES CROSSCOMPILING_EMULATOR "${unit_limit}")
    gtest_discover_tests(unit_${folder} TEST_PREFIX unit.${folder}. DISCOVERY_MODE PRE_TEST
                         PROPERTIES LABELS unit)
  endif()
endforeach()

# tests/driver/<room>/<file>_test.cpp: each driver against the real thing on loopback.
foreach(folder IN LISTS MUSTER_FOLDERS)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS driver/${folder}/*_test.cpp)
  if(sources)
    add_executable(driver_${folder} ${sources})
    muster_batches(driver_${folder})
    target_compile_options(driver_${folder} PRIVATE ${MUSTER_TEST_OPTIONS})
    target_link_libraries(driver_${folder} PRIVATE ${folder} GTest::gtest_main)
    gtest_discover_tests(driver_${folder} TEST_PREFIX driver.${folder}. DISCOVERY_MODE PRE_TEST
                         PROPERTIES LABELS driver TIMEOUT 180) # promtool needs most of a minute
  endif()
endforeach()

target_link_libraries(driver_api PRIVATE collector)
target_link_libraries(unit_alerting PRIVATE failover_core)  # its commands are applied to a real state
target_link_libraries(unit_failover PRIVATE health_core)  # when a heartbeat is overdue

# The lists of fields are held against wire.proto.
target_link_libraries(driver_base PRIVATE muster_wire)
target_compile_definitions(driver_base PRIVATE WIRE_PROTO="${PROJECT_SOURCE_DIR}/base/wire/wire.proto")

# The golden log is read where it lies; golden_log_append adds to it (golden_log.h says when).
target_compile_definitions(driver_failover
  PRIVATE GOLDEN_LOG="${CMAKE_CURRENT_SOURCE_DIR}/driver/failover/state/golden_log.txt"
          SCALING_LOADS="${CMAKE_CURRENT_SOURCE_DIR}/fixtures/scaling/loads.txt")
add_executable(output_relay driver/workloads/logs/output_relay.cpp)
target_link_libraries(output_relay PRIVATE workloads)
add_dependencies(driver_workloads output_relay)
target_compile_definitions(driver_workloads PRIVATE OUTPUT_RELAY="$<TARGET_FILE:output_relay>")
target_compile_definitions(driver_collector PRIVATE FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
# The examples are read where they lie; __FILE__ may be relative to a directory of the compiler's.
foreach(target driver_agent driver_workloads)
  target_compile_definitions(${target} PRIVATE EXAMPLES="${PROJECT_SOURCE_DIR}/systemd")
endforeach()
# The built-in rules are held against Prometheus' own.
target_compile_definitions(driver_agent PRIVATE PROMETHEUS_RULES="${PROJECT_SOURCE_DIR}/dashboards/prometheus")
# The table of roles is held against the routes.
target_compile_definitions(driver_api PRIVATE SECURITY_PAGE="${PROJECT_SOURCE_DIR}/docs/SECURITY.md")
add_executable(golden_log_append driver/failover/state/golden_append.cpp)
target_link_libraries(golden_log_append PRIVATE failover)
set_target_properties(golden_log_append PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# tests/sim: production Nodes in one process, virtual time, one seed. The world is a library of its
# tests and of muster-sim, which runs seeds and scenarios.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS sim/*.cpp)
set(sim_tests ${sources})
list(FILTER sim_tests INCLUDE REGEX "_test\\.cpp$")
list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cpp$")
add_library(sim_world STATIC ${sources})
muster_batches(sim_world)
target_link_libraries(sim_world PUBLIC agent_core base)
add_executable(muster-sim sim/main.cpp)
target_link_libraries(muster-sim PRIVATE sim_world)
set_target_properties(muster-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# One rule of failover/consensus/raft_rules.h left out each: `./run sim mutants` shows that its unit tests and the
# simulator notice. Only the engine is compiled again; the linker takes it instead of failover_core's.
file(GLOB engine CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/failover/consensus/raft_*.cpp)
file(GLOB sources CONFIGURE_DEPENDS unit/failover/consensus/raft_*_test.cpp)
add_library(raft_unit_tests OBJECT EXCLUDE_FROM_ALL ${sources})
target_link_libraries(raft_unit_tests PRIVATE failover_core GTest::gtest)
foreach(rule RANGE 1 14)
  add_library(raft_without_${rule} OBJECT EXCLUDE_FROM_ALL ${engine})
  target_compile_definitions(raft_without_${rule} PRIVATE MUSTER_WITHOUT_RAFT_RULE=${rule})
  target_link_libraries(raft_without_${rule} PRIVATE base_core ${MUSTER_RAFT})
  add_executable(muster-sim-without-${rule} EXCLUDE_FROM_ALL sim/main.cpp
                                                             $<TARGET_OBJECTS:raft_without_${rule}>)
  target_link_libraries(muster-sim-without-${rule} PRIVATE sim_world)
  add_executable(unit_raft-without-${rule} EXCLUDE_FROM_ALL
                 $<TARGET_OBJECTS:raft_unit_tests> $<TARGET_OBJECTS:raft_without_${rule}>)
  target_link_libraries(unit_raft-without-${rule} PRIVATE failover_core GTest::gtest_main)
  set_target_properties(muster-sim-without-${rule} unit_raft-without-${rule}
                        PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endforeach()

add_executable(sim_tests ${sim_tests})
muster_batches(sim_tests)
target_compile_options(sim_tests PRIVATE ${MUSTER_TEST_OPTIONS})
target_link_libraries(sim_tests PRIVATE sim_world GTest::gtest_main)
target_compile_definitions(sim_tests PRIVATE SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/sim/scenarios")
set_target_properties(sim_tests PROPERTIES CROSSCOMPILING_EMULATOR "${sim_limit}")
gtest_discover_tests(sim_tests TEST_PREFIX sim. DISCOVERY_MODE PRE_TEST PROPERTIES LABELS sim)

# muster_sim_test(NAME ARGUMENT...): a run of muster-sim.
function(muster_sim_test name)
  add_test(NAME sim.${name} COMMAND ${sim_limit} $<TARGET_FILE:muster-sim> ${ARGN})
  set_tests_properties(sim.${name} PROPERTIES LABELS sim)
endfunction()
# muster_sim_seeds(MODE SEEDS seed... [OPTIONS option...]): single seeds that once failed.
function(muster_sim_seeds mode)
  cmake_parse_arguments(arg "" "" "SEEDS;OPTIONS" ${ARGN})
  foreach(seed IN LISTS arg_SEEDS)
    muster_sim_test(${mode}.${seed} --mode ${mode} --seed ${seed} ${arg_OPTIONS})
  endforeach()
endfunction()

# 200 seeds in four parts, so that they run beside each other; `./run sim` runs more.
foreach(seeds 1..50 51..100 101..150 151..200)
  muster_sim_test(seeds.${seeds} --seeds ${seeds})
endforeach()
# A workload loses `data: local` and is deleted in one step.
muster_sim_seeds(agents SEEDS 500011)
foreach(seeds 1..250 251..500)
  muster_sim_test(consensus.${seeds} --mode consensus --seeds ${seeds})
endforeach()
# A restarted leader knows of a committed change of masters that it has not applied, and must send its snapshot.
muster_sim_seeds(consensus SEEDS 85435835)
# Those that begin with one master, as `muster init` does.
muster_sim_test(consensus.one --mode consensus --masters 1 --seeds 1..100)
muster_sim_test(leases --mode leases --seeds 1..100 --seconds 60)
# Rare orders of events: a member that restarts during a partition (3892), promotions that keep failing in a rollout (4284)
# and in a drain (5097), and a decision that the next coordinator commits (6131).
muster_sim_seeds(leases SEEDS 437 3892 4284 5097 6131 9127)
# The margin matters only while a holder's agent is frozen. With all faults, one seed in 500 shows that.
muster_sim_test(leases.without_margin --mode leases --seeds 1..200 --seconds 60 --faults freeze --without-margin
                --until-violation)
muster_sim_test(leases.thaw_unconfirmed --mode leases --seeds 1..200 --seconds 60 --thaw-unconfirmed --until-violation)
set_tests_properties(sim.leases.without_margin PROPERTIES PASS_REGULAR_EXPRESSION "VIOLATION[^\n]*never two")
set_tests_properties(sim.leases.thaw_unconfirmed
                     PROPERTIES PASS_REGULAR_EXPRESSION "VIOLATION[^\n]*(never two|fencing tokens only grow)")
# An alert fires again while its all-clear is owed, and the coordinator changes.
muster_sim_seeds(alerts SEEDS 60)
muster_sim_test(units --mode units --seeds 1..100 --seconds 60)
# A full disk keeps the record of an ended instance, whose unit then runs a new one.
muster_sim_seeds(units SEEDS 154)
# A member that was given up owes its demote, and its node reboots.
muster_sim_seeds(units SEEDS 164145343 OPTIONS --seconds 60)
# Twice as many seeds as there are pairs of a command and a situation.
muster_sim_test(operations --mode operations --seeds 1..480)
# Rare orders of events: a standby that is back on its old stream (3508), that is removed (3477) or that returns after a
# recovery (6306), a node that is forgotten while its stream lives (3657), and a stop amid an unproven promotion (3878).
muster_sim_seeds(operations SEEDS 3477 3508 3657 3878 6306)
# A standby leaves in failsafe mode, just before the cut heals.
muster_sim_seeds(operations SEEDS 158510339)
# Each sickness twice.
muster_sim_test(healing --mode healing --seeds 1..186)
# The predecessor of an exclusive instance hangs in the kernel.
muster_sim_seeds(healing SEEDS 538)
# The demote of a crashed member hangs: the standby waits, and someone is paged.
muster_sim_seeds(healing SEEDS 100207288)
# A canary crashes after its node's clock has jumped.
muster_sim_seeds(agents SEEDS 802)
# For the checker of local data: a move that was allowed, and instances from just before a workload became local.
muster_sim_seeds(agents SEEDS 85435914)
muster_sim_seeds(alerts SEEDS 85436000 OPTIONS --seconds 45)
muster_sim_test(alerts --mode alerts --seeds 1..200 --seconds 45)
muster_sim_test(services --mode services --seeds 1..200 --seconds 45)
muster_sim_test(config --mode config --seeds 1..100)
muster_sim_test(everything --mode everything --seeds 1..100)
muster_sim_test(rollouts --mode rollouts --seeds 1..100)
# They found loops of placing and stopping, repairs that waited, and an address that outlasted its lease.
muster_sim_seeds(everything SEEDS 732 953 1116 1722 2108 2645 3209 3495 4054 6977)
# An instance that stays on a sick node (113, 846), a paused rollout (456), an all-clear during an outage (193, 324, 476),
# and a new instance in the place of a repair (792).
muster_sim_seeds(everything SEEDS 113 193 324 456 476 792 846)
muster_sim_test(week --mode week --nodes 100)
# A node that was passed over is left without a copy; a new spec comes as the canary gets healthy;
# one that has left waits to join again; a canary dies with its node; an old instance's second instances keep ending.
muster_sim_seeds(rollouts SEEDS 3268 796 362 631)
# A spare serves while a rollout relies on it.
muster_sim_seeds(rollouts SEEDS 700001)
muster_sim_seeds(config SEEDS 544 4740)
# An end that went unheard: in the write that upgrades, and by a coordinator that was deposed.
muster_sim_seeds(alerts SEEDS 559 1675 2824 4858 OPTIONS --seconds 45)
# What `./run test` runs without optimization.
foreach(mode consensus leases units operations healing alerts services config rollouts everything)
  muster_sim_test(short.${mode} --mode ${mode} --seed 1)
  set_tests_properties(sim.short.${mode} PROPERTIES LABELS short)
endforeach()

# tests/property: random commands, and everything that reads the state; `./run property` runs more.
file(GLOB sources CONFIGURE_DEPENDS property/*.cpp)
add_executable(muster-property ${sources})
muster_batches(muster-property)
target_compile_options(muster-property PRIVATE ${MUSTER_TEST_OPTIONS})
target_link_libraries(muster-property PRIVATE agent_core base)
set_target_properties(muster-property PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_test(NAME property COMMAND ${sim_limit} $<TARGET_FILE:muster-property> 400 10000)
set_tests_properties(property PROPERTIES LABELS sim)

add_test(NAME layers COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_layers.py
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(layers PROPERTIES LABELS check)
add_test(NAME commands COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py
                               $<TARGET_FILE:muster>)
set_tests_properties(commands PROPERTIES LABELS driver)
foreach(script build run_script torture/linearizable)
  get_filename_component(name ${script} NAME)
  add_test(NAME scripts.${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py)
  set_tests_properties(scripts.${name} PROPERTIES LABELS driver)
endforeach()

# Rules for Prometheus and dashboards for Grafana; Debian's python3, for which there are python3-yaml and -jsonschema.
add_test(NAME dashboards COMMAND ${unit_limit} /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/dashboards_check.py)
add_test(NAME dashboards.schema
         COMMAND ${unit_limit} /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/grafana_schema_check.py
                 ${PROJECT_BINARY_DIR}/grafana-schema)
set_tests_properties(dashboards dashboards.schema PROPERTIES LABELS check)
set_tests_properties(dashboards.schema PROPERTIES SKIP_RETURN_CODE 77)

# A small real HTTP service: the workload of the demo and of the end-to-end tests.
add_executable(muster-hello e2e/hello_service.cpp)
target_link_libraries(muster-hello PRIVATE muster_options ${CIVETWEB_LIBRARY} Threads::Threads)
set_target_properties(muster-hello PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# Units for test_side_by_side.py, where there may be no systemd.
add_executable(made-up-systemd e2e/made_up_systemd.cpp)
target_link_libraries(made-up-systemd PRIVATE collector GTest::gtest)
set_target_properties(made-up-systemd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# Preloaded into agents of the end-to-end tests whose clock is to be wrong.
add_library(other-clock MODULE e2e/other_clock.cpp)
target_link_libraries(other-clock PRIVATE muster_options)
target_compile_options(other-clock PRIVATE -fno-sanitize=all)  # programs without a sanitizer load it too
target_link_options(other-clock PRIVATE -fno-sanitize=all)
set_target_properties(other-clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The client that loads masters, muster's and others', in ./run bench masters.
file(GLOB sources CONFIGURE_DEPENDS bench/load*.cpp)
add_executable(muster-load ${sources} ${PROJECT_SOURCE_DIR}/agent/net/posix_clock.cpp)
muster_batches(muster-load)
target_link_libraries(muster-load PRIVATE agent_core base health identity OpenSSL::SSL)
# GCC 12 takes Asio's frames of coroutines for mismatched where -fsanitize=address is on.
target_compile_options(muster-load PRIVATE -Wno-mismatched-new-delete)
set_target_properties(muster-load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# What the history of a node costs: ./run bench metrics.
add_executable(bench_history EXCLUDE_FROM_ALL bench/history_day.cpp)
target_link_libraries(bench_history PRIVATE collector)
set_target_properties(bench_history PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_executable(bench_probes EXCLUDE_FROM_ALL bench/probes.cpp)
target_link_libraries(bench_probes PRIVATE agent)
set_target_properties(bench_probes PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# What travels and is stored, written and read: ./run bench codec.
add_executable(bench_codec EXCLUDE_FROM_ALL bench/codec_speed.cpp)
target_link_libraries(bench_codec PRIVATE base)
set_target_properties(bench_codec PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_executable(bench_placement EXCLUDE_FROM_ALL bench/placement.cpp)
target_link_libraries(bench_placement PRIVATE failover_core)
set_target_properties(bench_placement PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_executable(bench_template EXCLUDE_FROM_ALL bench/template.cpp)
target_link_libraries(bench_template PRIVATE configuration)
set_target_properties(bench_template PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# etcd's own protocol, for ./run bench masters and config, which install the library; nothing else needs it.
pkg_check_modules(GRPC IMPORTED_TARGET grpc++)
if(GRPC_FOUND)
  add_executable(muster-load-grpc EXCLUDE_FROM_ALL bench/etcd_grpc.cpp bench/load_report.cpp)
  target_link_libraries(muster-load-grpc PRIVATE muster_options PkgConfig::GRPC)
  set_target_properties(muster-load-grpc PROPERTIES RUNTIME_OUTPUT_DIRECTORY
                                                    ${PROJECT_BINARY_DIR})
endif()

# tests/fuzz: libFuzzer's entry points, for the fuzz preset (clang). Run one with a time limit:
# ./run fuzz datagram 60. Every other preset feeds them what lies in tests/fuzz/corpus.
option(MUSTER_FUZZ "build the fuzzers" OFF)
# What a fuzzer is linked with, where that is not the default, and drivers that it reaches besides.
set(fuzz_libraries agent_core health identity)
set(alerts_libraries agent)
set(archive_libraries workloads)
set(collectors_libraries collector_core)
set(consul_definition_libraries workloads_core)
set(consul_session_libraries agent_core)
set(crontab_libraries workloads_core)
set(gotemplate_libraries alerting)
set(live_libraries agent_core)
set(samples_libraries collector_core)
set(dns_libraries discovery_core PkgConfig::LDNS)
set(dns_drivers ${PROJECT_SOURCE_DIR}/discovery/names/ldns_question.cpp)
set(history_libraries collector_core base)
set(history_drivers ${PROJECT_SOURCE_DIR}/collector/history/sqlite_history.cpp)
set(neighbours_libraries workloads_core)
set(probe_output_libraries health)
set(systemd_libraries collector_core)
set(template_libraries configuration_core)
set(template_drivers ${PROJECT_SOURCE_DIR}/configuration/mustache_render.cpp)
set(web_config_drivers ${PROJECT_SOURCE_DIR}/agent/config/posix_file_stamp.cpp
                       ${PROJECT_SOURCE_DIR}/agent/config/yaml_web_config.cpp)
if(NOT MUSTER_FUZZ)
  add_library(replay_main OBJECT fuzz/replay_main.cpp)
  target_link_libraries(replay_main PRIVATE muster_options)
  target_compile_options(replay_main PRIVATE ${MUSTER_TEST_OPTIONS})
endif()
file(GLOB sources CONFIGURE_DEPENDS fuzz/*_fuzz.cpp)
foreach(source IN LISTS sources)
  get_filename_component(fuzzer ${source} NAME_WE)
  string(REGEX REPLACE "_fuzz$" "" name ${fuzzer})
  file(GLOB parts CONFIGURE_DEPENDS fuzz/${name}_*.cpp)  # the entry point, and what it is made of
  list(APPEND parts ${${name}_drivers})
  set(libraries ${fuzz_libraries})
  if(DEFINED ${name}_libraries)
    set(libraries ${${name}_libraries})
  endif()
  if(MUSTER_FUZZ)
    add_executable(${fuzzer} ${parts})
    target_link_libraries(${fuzzer} PRIVATE ${libraries})
    target_link_options(${fuzzer} PRIVATE -fsanitize=fuzzer)
  else()
    add_executable(replay_${name} ${parts})
    target_link_libraries(replay_${name} PRIVATE replay_main ${libraries})
    target_compile_options(replay_${name} PRIVATE ${MUSTER_TEST_OPTIONS})
    add_test(NAME fuzz.${name}
             COMMAND ${unit_limit} $<TARGET_FILE:replay_${name}> ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${name})
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz)
  endif()
endforeach()
if(NOT MUSTER_FUZZ)
  file(GLOB sources CONFIGURE_DEPENDS fuzz/seeds*.cpp)
  add_executable(fuzz_seeds ${sources})
  muster_batches(fuzz_seeds)
  target_link_libraries(fuzz_seeds PRIVATE agent_core collector health identity)
  target_compile_options(fuzz_seeds PRIVATE ${MUSTER_TEST_OPTIONS})
endif()

# `./run test all` builds tests in two presets. The tests with the label `sim` need optimized code, or they take hours.
# Every other target of this file is built without optimization, which compiles sooner.
set(simulators muster-sim sim_tests muster-property)
add_custom_target(sim-tests DEPENDS ${simulators})
add_custom_target(other-tests DEPENDS muster)
get_directory_property(targets BUILDSYSTEM_TARGETS)
list(REMOVE_ITEM targets ${simulators} sim_world sim-tests other-tests)
foreach(target IN LISTS targets)
  get_target_property(excluded ${target} EXCLUDE_FROM_ALL)
  if(NOT excluded)
    add_dependencies(other-tests ${target})
  endif()
endforeach()
