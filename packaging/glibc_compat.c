// Three functions that glibc 2.34 lacks. Debian 12's libcrypt calls one, and libgcc_s and libstdc++
// call the others if they were built on a newer glibc.
//
// bundle.py makes those libraries load this one. The loader searches glibc first, so a function
// from here is used only where glibc has none.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

#if DLFO_STRUCT_HAS_EH_DBASE || DLFO_STRUCT_HAS_EH_COUNT
#error "_dl_find_object() below does not fill the fields that this architecture adds"
#endif

// The function cannot report a failure, and must not return predictable bytes.
void arc4random_buf(void* buffer, size_t size) {
  for (size_t filled = 0; filled < size;) {
    const ssize_t got = getrandom((char*)buffer + filled, size - filled, 0);
    if (got < 0 && errno != EINTR) abort();
    if (got > 0) filled += (size_t)got;
  }
}

uint32_t arc4random(void) {
  uint32_t value;
  arc4random_buf(&value, sizeof value);
  return value;
}

struct Search {
  uintptr_t address;
  struct dl_find_object* result;
};

static int find_in_object(struct dl_phdr_info* object, size_t size, void* data) {
  (void)size;
  const struct Search* search = data;
  uintptr_t start = UINTPTR_MAX, end = 0, unwind_table = 0;
  int contains = 0;
  for (size_t i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr)* segment = &object->dlpi_phdr[i];
    const uintptr_t from = object->dlpi_addr + segment->p_vaddr, to = from + segment->p_memsz;
    if (segment->p_type == DLFO_EH_SEGMENT_TYPE) unwind_table = from;
    if (segment->p_type != PT_LOAD) continue;
    if (from < start) start = from;
    if (to > end) end = to;
    if (from <= search->address && search->address < to) contains = 1;
  }
  if (!contains) return 0;
  *search->result = (struct dl_find_object){.dlfo_map_start = (void*)start,
                                            .dlfo_map_end = (void*)end,
                                            .dlfo_eh_frame = (void*)unwind_table};
  return 1;
}

// libgcc_s calls this to find the unwind table of a stack frame. It does not read dlfo_link_map,
// which stays null.
int _dl_find_object(void* address, struct dl_find_object* result) {
  struct Search search = {(uintptr_t)address, result};
  return dl_iterate_phdr(find_in_object, &search) != 0 ? 0 : -1;
}
