// This module has no interface. Linking it into the tests is enough.
