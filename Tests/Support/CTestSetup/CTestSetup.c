#include <stdlib.h>

// Runs before the test library starts, so that plain `swift test` gets these settings too.
__attribute__((constructor)) static void set_up_tests(void) {
    // Tests start servers and workers by the dozen, and would starve each other. Swift 6.2 needs --no-parallel.
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", 0);
    // A test that forgets to name its servers must fail, and not leave some running.
    setenv("HOLDFAST_EMBEDDED", "off", 1);
}
