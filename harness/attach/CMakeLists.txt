target_sources(assay-harness PRIVATE fault_commands.c guard.c mounts.c target.c)
