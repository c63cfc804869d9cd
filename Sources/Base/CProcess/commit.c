#include "CProcess.h"

// Filled in by scripts/install.sh in the finished program: so a new commit makes no build start again, and a build
// needs no git. Volatile, since the compiler must not trust what it sees here.
__attribute__((section("holdfast_commit"), used)) static const volatile char commit[64] = "development build";

void cprocess_commit(char text[64]) {
    for (int i = 0; i < 64; i++) text[i] = commit[i];
    text[63] = 0;
}
