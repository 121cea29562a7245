// The files of the web pages, embedded into the program, so that it remains a single file that can be copied anywhere.
#ifndef CPAGES_H
#define CPAGES_H

#include <stddef.h>

struct cpages_file {
    /// Name within the folder of pages, such as "style.css"; that of a widget follows "inc/".
    const char *name;
    const unsigned char *bytes;
    size_t count;
};

/// The first of the files, which end with an entry whose name is NULL. They live as long as the process.
const struct cpages_file *cpages_files(void);

/// The same for the files of the manual, whose names are paths in the repository.
const struct cpages_file *cpages_manual_files(void);

#endif
