# The programs of the tests. tests/run builds and runs them; tests/lib holds what they share.
pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-maybe-uninitialized) # gcc does not know that cmocka's assertions do not return
endif()
add_compile_definitions(TC_SOURCE_DIR="${CMAKE_SOURCE_DIR}" TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua")

file(GLOB TC_TEST_LIB CONFIGURE_DEPENDS lib/*.c)
add_library(tc_testlib STATIC EXCLUDE_FROM_ALL ${TC_TEST_LIB})
target_link_libraries(tc_testlib PUBLIC oracles_judge proxy_engine proxy_protocol_registry proxy_wire_schema)

# tc_program(NAME sources…): a program that may use every folder.
function(tc_program name)
  add_executable(${name} EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(${name} PRIVATE tc_testlib proxy_commands_cli proxy_relay PkgConfig::CMOCKA)
endfunction()

# tc_joined(NAME MAIN ENTRY sources…): one program of sources that each define the function ENTRY. Each ENTRY gets the name
# of its file, and NAME.def lists these names for MAIN, which calls one of them.
function(tc_joined name main entry)
  set(rows "")
  foreach(source ${ARGN})
    get_filename_component(part ${source} NAME_WE)
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_DEFINITIONS ${entry}=tc_${part})
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -Wno-missing-prototypes)
    string(APPEND rows "TC_PART(${part})\n")
  endforeach()
  file(CONFIGURE OUTPUT ${TC_GENERATED}/${name}.def CONTENT "${rows}")
  tc_program(${name} ${main} ${ARGN})
endfunction()

# ---- cmocka suites: the program `suites`, whose argument names one ----
# A suite that puts stand-ins in the place of turncoat's functions, or that takes arguments, is a program of its own.
set(TC_SUITE_NAMES "test_*" CACHE STRING "patterns for the cmocka suites that are built")
list(TRANSFORM TC_SUITE_NAMES REPLACE ".+" "unit/\\0.c;sim/\\0.c" OUTPUT_VARIABLE patterns)
file(GLOB TC_SUITES CONFIGURE_DEPENDS ${patterns})
add_custom_target(unit_tests DEPENDS suites)
# The suites spend their time in turncoat's code, so optimising their own would only cost time.
if(NOT TC_LTO)
  set_property(SOURCE ${TC_SUITES} APPEND PROPERTY COMPILE_OPTIONS -O0 -U_FORTIFY_SOURCE)
endif()
foreach(source ${TC_SUITES})
  file(STRINGS ${source} alone LIMIT_COUNT 1
       REGEX "^(void|bool|int|uint[0-9]+_t|size_t|const|struct)[^(=]* \\*?tc_[a-z0-9_]+\\(|^#include \"(live_harness\\.h|.*\\.c)\"|^int main\\(int")
  if(alone)
    get_filename_component(name ${source} NAME_WE)
    tc_program(${name} ${source})
    add_dependencies(unit_tests ${name})
    list(REMOVE_ITEM TC_SUITES ${source})
  endif()
endforeach()
tc_joined(suites unit/main.c main ${TC_SUITES})
set_target_properties(suites PROPERTIES BUILD_RPATH "$ORIGIN/..") # for the library of BLS

# ---- fuzz targets: a program each with libFuzzer; else the program `fuzz_replay`, which replays their corpora ----
file(GLOB TC_FUZZERS CONFIGURE_DEPENDS fuzz/fuzz_*.c)
if(TC_FUZZ)
  add_custom_target(fuzzers)
  foreach(source ${TC_FUZZERS})
    get_filename_component(name ${source} NAME_WE)
    tc_program(${name} ${source})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzzers ${name})
  endforeach()
else()
  tc_joined(fuzz_replay fuzz/main.c LLVMFuzzerTestOneInput ${TC_FUZZERS})
endif()

# ---- what steps start ----
file(GLOB TC_ZOO_SOURCES CONFIGURE_DEPENDS zoo/*.c)
tc_program(zoo ${TC_ZOO_SOURCES})
add_executable(compose_services EXCLUDE_FROM_ALL differential/compose/services.c)
target_link_libraries(compose_services PRIVATE lua_host_compose PkgConfig::JANSSON)
add_executable(dialler EXCLUDE_FROM_ALL targets/dialler.c)
add_executable(tunnel EXCLUDE_FROM_ALL targets/tunnel.c)
target_link_libraries(tunnel PRIVATE PkgConfig::SSL)

# ---- benchmarks ----
foreach(program bare load)
  add_executable(bench_${program} EXCLUDE_FROM_ALL bench/${program}.c)
endforeach()
foreach(program sim sealed links keys described scripts)
  tc_program(bench_${program} bench/${program}.c)
endforeach()
