/* Programs that hold many mutants, each as a copy of its function, and run those that they are told to
 * (schemata.py). */
#ifndef ASSAY_MUTATION_SWITCH_H
#define ASSAY_MUTATION_SWITCH_H

/* Stands in the section `mutation_copies`. A function whose `slot` is set leaves its work to what is there.
 */
struct mutation_copy {
  unsigned long number;
  void (**slot)(void);
  void (*copy)(void);
} __attribute__((aligned(32))); /* so that the compiler leaves no gaps between them */

/* Switches on the mutants with these numbers, as in "3,17"; other words end the list. A program does so at
 * its start with $MUTANTS. */
void mutation_switch_on(const char *numbers);

#endif
