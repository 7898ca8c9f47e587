cmake_minimum_required(VERSION 4.4)
project(turncoat VERSION 0.2.0 LANGUAGES C)

# The sources lie in folders, one layer each; tc_folder (below) names each folder, what it may include and link, and makes
# it a target. proxy/README.md draws the picture.

option(TC_SANITIZE "address and undefined-behaviour sanitizers" OFF)
option(TC_THREAD_SANITIZE "thread sanitizer" OFF)
option(TC_FUZZ "libFuzzer targets (clang)" OFF)
option(TC_TESTS "a test build: with the tests, and warnings are errors" OFF)
option(TC_LTO "link-time optimisation, for the package and the benchmarks" OFF)
set(TC_UNOPTIMISED "" CACHE STRING "a regular expression for folders that are compiled with -O0, which is twice as fast")

# clang builds the sanitizers and for other processors, and is the compiler of Debian 12 and 13 and Ubuntu 24.04 that knows all of C23.
set(least_version_GNU 16)
set(least_version_Clang 20)
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${least_version_${CMAKE_C_COMPILER_ID}}")
  message(FATAL_ERROR "expected GCC ${least_version_GNU} or clang ${least_version_Clang}, found ${CMAKE_C_COMPILER} ${CMAKE_C_COMPILER_VERSION}. "
                      "In bash, '. reports/ci/toolchain.sh' installs one. Then delete ${CMAKE_BINARY_DIR}, and configure again.")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
add_compile_definitions(_GNU_SOURCE=) # empty, so that a test program that is also built alone may define it too
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
set(CMAKE_C_FLAGS_QUICK -O1) # the build type of reference/demo

add_compile_options(-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith
                    -Wundef -Wvla -Wno-unused-parameter -fno-common -ffp-contract=off -fno-strict-aliasing)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-format-truncation) # texts that are cut at a stated bound are cut on purpose
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|amd64|AMD64)$")
  add_compile_options(-fsigned-char) # as on x86-64, so that a seed gives the same bytes on every machine
endif()
add_compile_options(-pipe)
add_compile_options(-UNDEBUG) # also in a release: a broken invariant must not end in a verdict
if(TC_TESTS)
  add_compile_options(-Werror)
endif()
if(TC_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
  add_compile_definitions(TC_SANITIZE)
elseif(TC_THREAD_SANITIZE)
  add_compile_options(-fsanitize=thread -fno-omit-frame-pointer)
  add_link_options(-fsanitize=thread)
else()
  # Only for an optimised build, and only if neither the compiler nor the distribution's flags have chosen a level.
  include(CheckCSourceCompiles)
  set(CMAKE_TRY_COMPILE_CONFIGURATION ${CMAKE_BUILD_TYPE})
  unset(TC_FORTIFY CACHE) # the flags may have changed
  check_c_source_compiles("#if defined _FORTIFY_SOURCE || !defined __OPTIMIZE__\n#error\n#endif\nint main(void) { return 0; }" TC_FORTIFY)
  if(TC_FORTIFY)
    add_compile_definitions(_FORTIFY_SOURCE=2)
  endif()
endif()
if(TC_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

add_compile_definitions(TC_VERSION="${PROJECT_VERSION}")
add_compile_options(-fno-plt) # Lua is called a dozen times for each message: without the detour

# A statement or a message is some hundred bytes. Unasked, gcc zeroes and copies so many by "rep stos", which takes longer
# to begin than the bytes take.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|amd64|AMD64)$")
  set(strategy vector_loop:512:noalign,libcall:-1:noalign)
  add_compile_options(-mmemset-strategy=${strategy} -mmemcpy-strategy=${strategy})
endif()

# A message passes through four layers, whose small functions are called a few dozen times for it: across layers they are
# inlined at link time. tests/bench/README.md has the gain.
if(TC_LTO AND CMAKE_BUILD_TYPE MATCHES "Rel")
  add_compile_options(-O3)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(LUA REQUIRED IMPORTED_TARGET lua5.4)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl libcrypto)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(NL REQUIRED IMPORTED_TARGET libnl-3.0 libnl-route-3.0)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(NETTLE REQUIRED IMPORTED_TARGET nettle)
pkg_check_modules(SECP256K1 REQUIRED IMPORTED_TARGET libsecp256k1>=0.2.0)
pkg_check_modules(COMPRESSION REQUIRED IMPORTED_TARGET snappy liblz4 libzstd)
find_library(MSGPACK_LIBRARY NAMES msgpack-c msgpackc REQUIRED)
find_library(PCAP_LIBRARY pcap REQUIRED)
find_library(UNISTRING_LIBRARY unistring REQUIRED)
find_library(WSLAY_LIBRARY wslay REQUIRED)
find_program(PROTOC_C protoc-c REQUIRED)

# ---- schemas → generated structs and descriptors ----
set(TC_GENERATED ${CMAKE_BINARY_DIR}/generated)
file(GLOB TC_SCHEMAS CONFIGURE_DEPENDS proxy/protocol/*.proto proxy/wire/*/*.proto reference/*/*.proto)
set(TC_SCHEMA_SOURCES)
foreach(schema ${TC_SCHEMAS})
  get_filename_component(stem ${schema} NAME_WE)
  get_filename_component(folder ${schema} DIRECTORY)
  set(made ${TC_GENERATED}/${stem}.pb-c.c ${TC_GENERATED}/${stem}.pb-c.h)
  add_custom_command(
    OUTPUT ${made}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${TC_GENERATED}
    COMMAND ${PROTOC_C} --c_out=${TC_GENERATED} --proto_path=${folder}
            --proto_path=${CMAKE_SOURCE_DIR}/proxy/protocol ${schema}
    DEPENDS ${schema} ${CMAKE_SOURCE_DIR}/proxy/protocol/wire.proto)
  list(APPEND TC_SCHEMA_SOURCES ${made})
endforeach()
add_library(schemas STATIC ${TC_SCHEMA_SOURCES})
target_include_directories(schemas SYSTEM PUBLIC ${TC_GENERATED})
target_link_libraries(schemas PUBLIC PkgConfig::PROTOBUF_C)
set_target_properties(schemas PROPERTIES POSITION_INDEPENDENT_CODE ON)

# ---- the folders ----
# tc_folder(FOLDER [CORE] USES folders… LIBS libraries…): the files of a folder include its own headers, those of the
# folders that it uses, and those that these use; of libraries only its own. A folder uses what stands above it here, so no
# circle can be. CORE: it does no I/O and knows no clock. tests/tidy reads these lines and checks all of it.
include_directories(${CMAKE_SOURCE_DIR})
function(tc_folder folder)
  cmake_parse_arguments(FOLDER "CORE" "" "USES;LIBS" ${ARGN})
  string(REPLACE "/" "_" name ${folder})
  string(REPLACE "/" "_" uses "${FOLDER_USES}")
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.c)
  list(FILTER sources EXCLUDE REGEX "/main\\.c$")
  add_library(${name} STATIC ${sources})
  if(TC_UNOPTIMISED AND folder MATCHES "^(${TC_UNOPTIMISED})$")
    target_compile_options(${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
  endif()
  target_link_libraries(${name} PUBLIC ${uses} ${FOLDER_LIBS})
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  # Position-independent code alone forbids gcc to inline a file's own exported functions.
  target_compile_options(${name} PRIVATE -fno-semantic-interposition)
endfunction()

tc_folder(proxy/base CORE LIBS m PkgConfig::NETTLE PkgConfig::SODIUM)
tc_folder(proxy/base/files USES proxy/base)
tc_folder(proxy/runner CORE USES proxy/base)
tc_folder(proxy/protocol CORE USES proxy/base LIBS schemas PkgConfig::SODIUM)
tc_folder(proxy/wire/keys CORE USES proxy/protocol LIBS PkgConfig::SODIUM PkgConfig::SSL PkgConfig::SECP256K1 PkgConfig::NETTLE PkgConfig::YAML ${UNISTRING_LIBRARY})
tc_folder(oracles/rules CORE USES proxy/protocol)
tc_folder(reference/replica CORE USES proxy/protocol)
tc_folder(reference/pbft CORE USES reference/replica oracles/rules)
tc_folder(reference/hotstuff CORE USES reference/replica oracles/rules)
tc_folder(reference/tendermint CORE USES reference/replica)
tc_folder(proxy/wire/schema CORE USES proxy/protocol LIBS ${MSGPACK_LIBRARY} PkgConfig::COMPRESSION PkgConfig::ZLIB)
tc_folder(proxy/wire/http CORE USES proxy/wire/schema LIBS PkgConfig::NGHTTP2 PkgConfig::ZLIB ${WSLAY_LIBRARY})
tc_folder(proxy/wire/link CORE USES proxy/wire/keys proxy/wire/schema LIBS PkgConfig::SODIUM PkgConfig::SSL)
tc_folder(proxy/wire/cometbft CORE USES reference/tendermint proxy/wire/link LIBS PkgConfig::SODIUM)
tc_folder(proxy/wire/described CORE USES proxy/wire/link proxy/wire/http oracles/rules LIBS PkgConfig::NETTLE PkgConfig::SODIUM)
tc_folder(proxy/protocol/registry CORE USES reference/pbft reference/hotstuff reference/tendermint proxy/wire/cometbft proxy/wire/described)
tc_folder(oracles/facts CORE USES proxy/protocol)
tc_folder(oracles CORE USES oracles/facts)
tc_folder(oracles/judge CORE USES oracles proxy/runner)
tc_folder(oracles/metrics CORE USES oracles/judge)
tc_folder(oracles/protection CORE USES oracles/judge)
tc_folder(oracles/suspects CORE USES proxy/protocol)
tc_folder(injectors CORE USES proxy/protocol)
tc_folder(injectors/mutate CORE USES injectors)
tc_folder(injectors/replay CORE USES injectors)
tc_folder(injectors/adversary CORE USES injectors/mutate proxy/protocol/registry)
tc_folder(proxy/engine CORE USES proxy/wire/link injectors)
tc_folder(proxy/worlds/sim CORE USES proxy/engine proxy/protocol/registry)
tc_folder(lua/host/sandbox USES proxy/base/files LIBS PkgConfig::LUA)
tc_folder(lua/host/steps CORE USES injectors oracles/facts)
tc_folder(lua/host/api USES lua/host/sandbox lua/host/steps oracles/facts proxy/wire/link proxy/wire/schema LIBS PkgConfig::JANSSON)
tc_folder(lua/host/models USES lua/host/api proxy/protocol/registry)
tc_folder(lua/host/families USES lua/host/api oracles)
tc_folder(lua/host/compose USES lua/host/sandbox LIBS PkgConfig::LUA PkgConfig::YAML)
tc_folder(lua/host/config USES lua/host/compose lua/host/models lua/host/families oracles/protection proxy/worlds/sim LIBS PkgConfig::JANSSON ${MSGPACK_LIBRARY})
tc_folder(reports/statistics CORE USES proxy/base)
tc_folder(reports USES proxy/base/files proxy/runner oracles/facts proxy/protocol/registry LIBS PkgConfig::JANSSON PkgConfig::SODIUM)
tc_folder(reports/document USES reports LIBS PkgConfig::SODIUM)
tc_folder(reports/findings USES reports/document LIBS PkgConfig::JANSSON)
tc_folder(reports/story USES reports LIBS PkgConfig::JANSSON)
tc_folder(reports/record USES reports/story oracles/judge oracles/metrics oracles/suspects proxy/engine LIBS PkgConfig::JANSSON)
tc_folder(reports/page USES reports/record reports/findings LIBS PkgConfig::ZLIB)
tc_folder(reports/score USES reports/record reports/document)
tc_folder(reports/compare USES reports/page reports/statistics)
tc_folder(reports/index USES reports/page)
tc_folder(reports/ci USES reports/index)
tc_folder(reports/result USES reports/ci LIBS PkgConfig::JANSSON)
tc_folder(proxy/run/session USES lua/host/config injectors/adversary injectors/replay oracles/judge oracles/metrics reports LIBS PkgConfig::JANSSON)
tc_folder(proxy/base/net USES proxy/base)
tc_folder(reference/node USES proxy/base/files proxy/base/net proxy/protocol/registry LIBS PkgConfig::JANSSON PkgConfig::SODIUM)
tc_folder(proxy/nodes/sockets USES proxy/base/net)
tc_folder(proxy/nodes/topology USES proxy/nodes/sockets oracles/facts injectors)
tc_folder(proxy/nodes/cometbft USES proxy/nodes/topology proxy/wire/cometbft reference/node LIBS PkgConfig::JANSSON PkgConfig::SODIUM)
tc_folder(injectors/process USES proxy/base/files proxy/base/net)
tc_folder(proxy/worlds/virtual USES injectors/process LIBS PkgConfig::SECCOMP PkgConfig::NL PkgConfig::SSL ${CMAKE_DL_LIBS})
tc_folder(proxy/relay/mux USES proxy/base/net proxy/nodes/sockets)
tc_folder(proxy/relay USES proxy/relay/mux)
tc_folder(proxy/nodes/running USES proxy/relay/mux lua/host/config LIBS PkgConfig::ARCHIVE PkgConfig::JANSSON Threads::Threads)
tc_folder(proxy/nodes/lab USES proxy/base/net proxy/nodes/sockets injectors/process LIBS PkgConfig::NL)
tc_folder(proxy/worlds/capture USES proxy/engine proxy/wire/http LIBS ${PCAP_LIBRARY} PkgConfig::ZLIB Threads::Threads)
tc_folder(proxy/wire/tls USES proxy/base/files proxy/wire/keys LIBS PkgConfig::SSL)
tc_folder(proxy/worlds/live USES proxy/worlds/capture proxy/base/net proxy/wire/tls injectors/process reference/node oracles/facts)
tc_folder(proxy/nodes/driver USES proxy/nodes/running injectors/process)
tc_folder(proxy/nodes/mapping USES proxy/nodes/running proxy/nodes/topology LIBS PkgConfig::CURL)
tc_folder(proxy/nodes/cometbft/driver USES proxy/nodes/driver proxy/nodes/mapping proxy/nodes/cometbft LIBS PkgConfig::JANSSON)
tc_folder(proxy/nodes/images USES proxy/nodes/driver LIBS PkgConfig::ARCHIVE PkgConfig::JANSSON PkgConfig::SODIUM PkgConfig::SSL)
tc_folder(proxy/nodes/start USES reports proxy/nodes/images proxy/worlds/capture proxy/nodes/cometbft/driver LIBS PkgConfig::CURL PkgConfig::JANSSON)
tc_folder(proxy/commands/discover USES proxy/nodes/start reports)
tc_folder(proxy/nodes/attach USES proxy/nodes/topology proxy/wire/keys proxy/run/session proxy/nodes/start proxy/nodes/lab proxy/worlds/live proxy/nodes/sockets LIBS PkgConfig::JANSSON ${CMAKE_DL_LIBS})
tc_folder(proxy/nodes/diagnose USES proxy/nodes/attach reports/findings)
tc_folder(proxy/run/monitor USES proxy/run/session proxy/base/net injectors/process reports/record LIBS PkgConfig::MICROHTTPD PkgConfig::JANSSON)
tc_folder(proxy/run USES proxy/nodes/diagnose proxy/run/monitor proxy/worlds/virtual reports/index)
tc_folder(proxy/runner/work USES proxy/run LIBS PkgConfig::JANSSON)
tc_folder(proxy/runner/triage USES proxy/runner/work reports/statistics LIBS PkgConfig::JANSSON)
tc_folder(proxy/runner/sources USES proxy/runner/triage reports/result LIBS PkgConfig::JANSSON)
tc_folder(proxy/runner/sources/cells USES proxy/runner/sources LIBS PkgConfig::JANSSON)
tc_folder(proxy/runner/sources/suite USES proxy/runner/sources reports/compare LIBS PkgConfig::JANSSON PkgConfig::ZLIB)
tc_folder(proxy/runner/sources/probe USES proxy/runner/sources LIBS PkgConfig::SODIUM)
tc_folder(proxy/commands/init USES proxy/nodes/attach proxy/commands/discover proxy/runner/work LIBS PkgConfig::JANSSON)
tc_folder(proxy/commands/interchange USES reports/document LIBS PkgConfig::JANSSON PkgConfig::ZLIB)
tc_folder(proxy/runner/sources/draws USES proxy/runner/sources LIBS PkgConfig::JANSSON)
tc_folder(proxy/runner/sources/sweep USES proxy/runner/work reports/result LIBS PkgConfig::JANSSON)
tc_folder(proxy/commands/cli USES proxy/runner/triage proxy/runner/sources/sweep proxy/commands/interchange proxy/runner/sources/cells proxy/runner/sources/suite proxy/runner/sources/draws proxy/runner/sources/probe proxy/commands/init reports/ci reports/compare reports/score LIBS PkgConfig::SODIUM PkgConfig::JANSSON)

include(proxy/relay/programs.cmake)

add_executable(turncoat proxy/commands/cli/main.c)
target_link_libraries(turncoat PRIVATE proxy_commands_cli)
target_compile_definitions(turncoat PRIVATE TC_SOURCE_LUA_DIR="${CMAKE_SOURCE_DIR}/lua"
                           TC_INSTALL_LUA_DIR="${CMAKE_INSTALL_PREFIX}/share/turncoat/lua")

# The commit, for --version: of a checkout, not of an unpacked archive. git writes logs/HEAD with each commit and checkout;
# only then is the header written, and main.c compiled, again.
set(TC_COMMIT ${TC_GENERATED}/commit.h)
execute_process(COMMAND git rev-parse --show-toplevel --git-path logs/HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
                OUTPUT_VARIABLE checkout ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
string(REPLACE "\n" ";" checkout "${checkout};")
list(GET checkout 0 top)
list(GET checkout 1 log)
get_filename_component(log "${log}" ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
if(top STREQUAL CMAKE_SOURCE_DIR AND EXISTS ${log} AND NOT IS_DIRECTORY ${log})
  set(is_checkout ON)
  add_custom_command(OUTPUT ${TC_COMMIT} DEPENDS ${log} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} VERBATIM
    COMMAND git log -1 "--format=#define TC_COMMIT \"%h\"" > ${TC_COMMIT})
else()
  file(CONFIGURE OUTPUT ${TC_COMMIT} CONTENT "#define TC_COMMIT \"\"\n")
endif()
target_sources(turncoat PRIVATE ${TC_COMMIT})
target_include_directories(turncoat PRIVATE ${TC_GENERATED})

# ---- installation, and the Debian package that cpack makes of it ----
include(GNUInstallDirs)
install(TARGETS turncoat)
include(proxy/wire/keys/blst/library.cmake)
set(TC_TEXTS ${CMAKE_BINARY_DIR}/texts)
file(MAKE_DIRECTORY ${TC_TEXTS})
# In a cross build without an emulator, such as the image's, CMake would not replace the target's name with its file.
set(built ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:turncoat>)
add_custom_command(TARGET turncoat POST_BUILD
  COMMAND ${built} help --man > ${TC_TEXTS}/turncoat.1
  COMMAND ${built} help --completion bash > ${TC_TEXTS}/turncoat
  COMMAND ${built} help --completion zsh > ${TC_TEXTS}/_turncoat
  COMMAND ${built} help --completion fish > ${TC_TEXTS}/turncoat.fish
  COMMAND ${built} help api --lua > ${TC_TEXTS}/turncoat.lua)
install(FILES ${TC_TEXTS}/turncoat.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${TC_TEXTS}/turncoat DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(CODE "
  set(folder site-functions)
  if(CMAKE_INSTALL_PREFIX STREQUAL \"/usr\" AND EXISTS /etc/debian_version)
    set(folder vendor-completions) # where Debian's zsh looks
  endif()
  file(INSTALL \"${TC_TEXTS}/_turncoat\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATADIR}/zsh/\${folder}\")")
install(FILES ${TC_TEXTS}/turncoat.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(FILES ${TC_TEXTS}/turncoat.lua DESTINATION ${CMAKE_INSTALL_DATADIR}/turncoat/api)
install(FILES proxy/run/monitor/alerts.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/turncoat/prometheus)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright)
install(FILES /usr/share/doc/musl/copyright DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright-of-musl OPTIONAL) # for the relay
install(DIRECTORY lua/ DESTINATION ${CMAKE_INSTALL_DATADIR}/turncoat/lua FILES_MATCHING PATTERN "*.lua" PATTERN "*.proto" PATTERN "*.yml"
        PATTERN host EXCLUDE)
install(FILES ${TC_SCHEMAS} lua/protocols/fabric.proto DESTINATION ${CMAKE_INSTALL_DATADIR}/turncoat/schemas)
install(DIRECTORY reference/adapters DESTINATION ${CMAKE_INSTALL_DATADIR}/turncoat PATTERN target EXCLUDE PATTERN node_modules EXCLUDE
        PATTERN .gitignore EXCLUDE)
# The manual is not in share/doc, which container images leave out.
install(CODE "
  set(TC_SOURCE \"${CMAKE_SOURCE_DIR}\")
  set(TC_MANUAL \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATADIR}/turncoat/manual\")
  include(\"${CMAKE_SOURCE_DIR}/proxy/commands/cli/manual.cmake\")")

# Programs that turncoat calls are in the list of tests/lib/install; its libraries are read off the program.
file(READ tests/lib/install packages)
string(REGEX MATCH "run_packages=\"([^\"]*)\"" packages "${packages}")
string(REGEX REPLACE "[ \n]+" ";" packages "${CMAKE_MATCH_1}")
list(FILTER packages EXCLUDE REGEX "^z?lib")
list(JOIN packages ", " CPACK_DEBIAN_PACKAGE_DEPENDS)
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_CONTACT "turncoat maintainers <maintainers@turncoat.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Byzantine fault tester for BFT clusters")
set(CPACK_PACKAGE_DESCRIPTION "Stands as a man in the middle on the links between the replicas of a BFT cluster, lets a Lua script
turn replicas into traitors, and judges whether the others stay in agreement and keep deciding.")
set(CPACK_DEBIAN_FILE_NAME turncoat.deb) # one name for each version, for the line in CI that installs it
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_STRIP_FILES ON)
if(is_checkout) # the package of a later commit is a newer version for apt
  set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_BINARY_DIR}/package-version.cmake)
  file(CONFIGURE OUTPUT ${CPACK_PROJECT_CONFIG_FILE} @ONLY CONTENT [[
execute_process(COMMAND git log -1 --format=%cd.%h --date=format:%Y%m%d%H%M%S WORKING_DIRECTORY "@CMAKE_SOURCE_DIR@"
                OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE)
set(CPACK_DEBIAN_PACKAGE_VERSION "@PROJECT_VERSION@+${commit}")
]])
endif()
include(CPack)

if(TC_TESTS)
  add_subdirectory(tests)
endif()
