# shellcheck shell=bash
# The variables for SwiftPM and the compiler. Scripts that build source this file.

# SwiftPM compiles the manifests of all packages again when a variable changes, and these depend on the caller.
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES MFLAGS MAKE_TERMERR MAKE_TERMOUT OLDPWD SHLVL
unset PYTHONDONTWRITEBYTECODE PYTHONPYCACHEPREFIX
# The compiler spends a sixth of its time on page faults, unless glibc gives it huge pages and grows its heap in large
# steps.
export GLIBC_TUNABLES="${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864}"
