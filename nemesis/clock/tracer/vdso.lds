/* Lays out the replacement vDSO as one segment, at the end of its data (vdso.h). */
PHDRS { text PT_LOAD FLAGS(5) FILEHDR PHDRS; dynamic PT_DYNAMIC FLAGS(4); }
SECTIONS {
  vdso_data = . - 8192;
  . = SIZEOF_HEADERS;
  .hash : { *(.hash) } :text
  .dynamic : { *(.dynamic) } :text :dynamic
  .text : { *(.rodata*) *(.text*) } :text
  /DISCARD/ : { *(.note*) *(.comment) *(.eh_frame*) }
}
VERSION { LINUX_2.6 { global: __vdso_*; local: *; }; }
