# The relay as a static program, for each processor that has a compiler here. turncoat contains these programs.
# musl's wrappers call the distribution's own gcc, so these sources keep to the part of C23 that GCC 12 knows.
set(relay_sources proxy/base/array.c proxy/base/error.c proxy/base/net/listen.c proxy/base/net/loop.c proxy/base/net/pass.c)
foreach(name address facts listeners netlink netspace processes sockets survey table)
  list(APPEND relay_sources proxy/nodes/sockets/${name}.c)
endforeach()
list(TRANSFORM relay_sources PREPEND ${CMAKE_SOURCE_DIR}/)
file(GLOB_RECURSE own_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.c)
file(GLOB_RECURSE relay_headers CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.h proxy/nodes/sockets/*.h proxy/base/*.h)
list(APPEND relay_sources ${own_sources})

string(REGEX REPLACE "^(amd64|AMD64)$" x86_64 own_processor ${CMAKE_SYSTEM_PROCESSOR})
string(REGEX REPLACE "^arm64$" aarch64 own_processor ${own_processor})
set(embedding ${CMAKE_SOURCE_DIR}/proxy/nodes/running/programs.c)
foreach(processor x86_64 aarch64)
  find_program(TC_MUSL_${processor} ${processor}-linux-musl-gcc)
  if(TC_MUSL_${processor})
    # musl comes without the kernel's headers.
    set(compiler ${TC_MUSL_${processor}} -idirafter /usr/include/${processor}-linux-gnu -idirafter /usr/${processor}-linux-gnu/include
                 -idirafter /usr/include)
  elseif(processor STREQUAL own_processor)
    message(STATUS "There is no ${processor}-linux-musl-gcc. The relay will contain a static copy of your C library, whose licence may bind you.")
    set(compiler ${CMAKE_C_COMPILER})
  else()
    continue()
  endif()
  set(program ${TC_GENERATED}/relay-${processor})
  add_custom_command(OUTPUT ${program} DEPENDS ${relay_sources} ${relay_headers} VERBATIM
    COMMAND ${compiler} -std=gnu2x -D_GNU_SOURCE= -O2 -fno-strict-aliasing -fstack-protector-strong -ffunction-sections -static -s -Wl,--gc-sections
            -ffile-prefix-map=${CMAKE_SOURCE_DIR}/= -I ${CMAKE_SOURCE_DIR} -o ${program} ${relay_sources})
  set_property(SOURCE ${embedding} APPEND PROPERTY OBJECT_DEPENDS ${program})
  set_property(SOURCE ${embedding} APPEND PROPERTY COMPILE_DEFINITIONS "TC_RELAY_${processor}=\"${program}\"")
endforeach()
