// Builds a table of `struct cpages_file` with one line per file, during compilation and without a step before it:
//
//     BEGIN_TABLE(files)
//     #embed ENTRY(style.css, ../WebUI/Pages/style.css)
//     END_TABLE(files)
//
// The assembler copies the bytes, because a macro cannot put an array's braces around #embed. The directive (C23,
// section 6.10.4) embeds nothing itself, but records the dependency, so that a changed file causes a new compilation.
#include "cpages.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

_Static_assert(sizeof(struct cpages_file) == 3 * 8, "an entry is assembled from three 64-bit words");

#define BEGIN_TABLE(table) \
    __asm__(".pushsection .data.rel.ro, \"aw\"\n .balign 8\n" #table ":\n .popsection");

/// `path` is relative to this folder. The assembler searches the include path, so its path begins in `include`.
#define ENTRY(name, path) \
    #path limit(0) if_empty(__asm__( \
        ".pushsection .rodata\n" \
        "1: .asciz \"" #name "\"\n" \
        "2: .incbin \"../../CPages/" #path "\"\n" \
        "3: .popsection\n" \
        ".pushsection .data.rel.ro\n .quad 1b, 2b, 3b - 2b\n .popsection");)

/// The last entry has no name.
#define END_TABLE(table) \
    __asm__(".pushsection .data.rel.ro\n .quad 0, 0, 0\n .popsection"); \
    extern const struct cpages_file table[] __attribute__((visibility("hidden")));
