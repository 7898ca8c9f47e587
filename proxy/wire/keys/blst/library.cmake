# The library with BLS12-381. turncoat loads it for protocols that need it, so the target `turncoat` does not build it.
find_program(TC_CARGO cargo HINTS $ENV{HOME}/.cargo/bin)
set_target_properties(turncoat PROPERTIES BUILD_RPATH "$ORIGIN" INSTALL_RPATH "$ORIGIN/../lib/turncoat")
execute_process(COMMAND ${TC_CARGO} --version OUTPUT_VARIABLE cargo_says ERROR_QUIET)
string(REGEX MATCH "[0-9.]+" cargo_version "${cargo_says}")
if(NOT "${cargo_version}" VERSION_GREATER_EQUAL 1.85)
  message(STATUS "There is no Cargo 1.85 or later, so this build cannot sign or verify with BLS12-381.")
  add_custom_target(bls)
  return()
endif()

set(TC_CARGO_FOLDER ${CMAKE_BINARY_DIR}/cargo CACHE PATH "where Cargo builds")
set(bls_library ${CMAKE_BINARY_DIR}/libturncoat_bls.so)
set(bls_target ${CMAKE_SYSTEM_PROCESSOR}-unknown-linux-gnu)
set(bls_linker cc)
if(CMAKE_CROSSCOMPILING)
  set(bls_linker ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu-gcc)
endif()
add_custom_command(OUTPUT ${bls_library} WORKING_DIRECTORY ${CMAKE_CURRENT_LIST_DIR} VERBATIM
  DEPENDS ${CMAKE_CURRENT_LIST_DIR}/Cargo.toml ${CMAKE_CURRENT_LIST_DIR}/Cargo.lock ${CMAKE_CURRENT_LIST_DIR}/src/lib.rs
  COMMAND ${TC_CARGO} build --quiet --release --locked --target ${bls_target} --target-dir ${TC_CARGO_FOLDER}
          --config "target.${bls_target}.linker='${bls_linker}'"
  COMMAND ${CMAKE_COMMAND} -E copy ${TC_CARGO_FOLDER}/${bls_target}/release/libturncoat_bls.so ${bls_library})
add_custom_target(bls ALL DEPENDS ${bls_library})
install(FILES ${bls_library} DESTINATION lib/turncoat OPTIONAL)
