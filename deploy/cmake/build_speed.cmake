# Settings that shorten the build and do not change the generated code.

# Objects do not depend on the path of the checkout. Precompiled headers do, so clones share ccache's entries only
# without them.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
find_program(DECREE_CCACHE ccache)
if(DECREE_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime  # needed with precompiled headers
      CCACHE_DEPEND=1  # Otherwise each miss runs the preprocessor, which cannot use the precompiled header.
      ${DECREE_CCACHE})
endif()

# GCC collects no garbage below 1 GB of heap. deploy/build.sh budgets the memory of a job accordingly.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1000000>)

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold DECREE_HAS_MOLD)
# mold exports symbols that tests/thread_sanitizer.map hides, which causes false reports.
if(DECREE_HAS_MOLD AND NOT DECREE_SANITIZE STREQUAL "thread")
  add_link_options(-fuse-ld=mold)
endif()
