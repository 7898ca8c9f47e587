# Unit tests: one binary per module (cmocka runs in process). tests/lib holds what they share.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-maybe-uninitialized) # gcc does not know that cmocka's assertions do not return
endif()

file(GLOB TC_TEST_LIB CONFIGURE_DEPENDS lib/*.c)
if(TC_TEST_LIB)
  add_library(tc_testlib STATIC ${TC_TEST_LIB})
  target_link_libraries(tc_testlib PUBLIC oracles_judge proxy_engine reference proxy_wire_schema)
else()
  add_library(tc_testlib INTERFACE)
endif()

file(GLOB TC_UNIT_TESTS CONFIGURE_DEPENDS unit/test_*.c sim/test_*.c)
foreach(source ${TC_UNIT_TESTS})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${name} PRIVATE tc_testlib proxy_cli PkgConfig::CMOCKA)
  target_compile_definitions(${name} PRIVATE TC_SOURCE_DIR="${CMAKE_SOURCE_DIR}" TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")
  add_test(NAME ${name} COMMAND ${name})
  list(APPEND TC_TEST_TARGETS ${name})
endforeach()
# The longest tests start first, so that none runs alone at the end.
foreach(name test_pbft_random test_hotstuff_random test_sim_scenarios test_oracles_random test_pbft_justify_random test_sandbox)
  if(TEST ${name})
    set_tests_properties(${name} PROPERTIES COST 1000)
  endif()
endforeach()
# 400 schedules take four times as long under the sanitizers; a quarter of them does there.
if(TC_SANITIZE OR TC_THREAD_SANITIZE)
  foreach(name test_pbft_random)
    if(TEST ${name})
      set_tests_properties(${name} PROPERTIES ENVIRONMENT "TC_RUNS=100")
    endif()
  endforeach()
endif()
add_custom_target(unit_tests DEPENDS ${TC_TEST_TARGETS})

# The benchmark's own programs; tests/bench/run builds and uses them.
foreach(program bare load)
  add_executable(bench_${program} EXCLUDE_FROM_ALL bench/${program}.c)
endforeach()

add_executable(bench_sim EXCLUDE_FROM_ALL bench/sim.c)
target_link_libraries(bench_sim PRIVATE proxy_session)
target_compile_definitions(bench_sim PRIVATE TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")

add_executable(bench_sealed EXCLUDE_FROM_ALL bench/sealed.c)
target_link_libraries(bench_sealed PRIVATE reference)

add_executable(bench_keys EXCLUDE_FROM_ALL bench/keys.c)
target_link_libraries(bench_keys PRIVATE proxy_wire_keys)

add_executable(bench_described EXCLUDE_FROM_ALL bench/described.c)
target_link_libraries(bench_described PRIVATE tc_testlib lua_config)
target_compile_definitions(bench_described PRIVATE TC_SOURCE_DIR="${CMAKE_SOURCE_DIR}" TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")

# The bug zoo under the strategies of the hunt; tests/zoo/run builds and uses it.
file(GLOB TC_ZOO_SOURCES CONFIGURE_DEPENDS zoo/*.c)
add_executable(zoo EXCLUDE_FROM_ALL ${TC_ZOO_SOURCES})
target_link_libraries(zoo PRIVATE proxy_session)
target_compile_definitions(zoo PRIVATE TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")

if(TC_FUZZ)
  file(GLOB TC_FUZZERS CONFIGURE_DEPENDS fuzz/fuzz_*.c)
  foreach(source ${TC_FUZZERS})
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${name} PRIVATE tc_testlib proxy_cli)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_compile_definitions(${name} PRIVATE TC_SOURCE_DIR="${CMAKE_SOURCE_DIR}" TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")
    list(APPEND TC_FUZZ_TARGETS ${name})
  endforeach()
  add_custom_target(fuzzers DEPENDS ${TC_FUZZ_TARGETS})
endif()
