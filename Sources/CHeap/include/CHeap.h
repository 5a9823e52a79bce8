// How the C library's heap behaves; Swift's overlay has no malloc.h.
#ifndef C_HEAP_H
#define C_HEAP_H

/// Keeps all memory of the process in one heap. Before threads are made: those that there are keep theirs.
void use_one_heap(void);

/// Returns the free pages of all heaps to the kernel. Other threads cannot allocate meanwhile.
void trim_heap(void);

#endif
