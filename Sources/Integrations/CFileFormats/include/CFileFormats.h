// The libraries that read encodings, XML and ZIP archives.
#include <expat.h>
#include <minizip/unzip.h>
#include <uchardet/uchardet.h>
