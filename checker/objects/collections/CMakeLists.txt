target_sources(assay-check PRIVATE alignment.c cuts.c elements.c membership.c moments.c narrow.c pairs.c queue.c set.c stack.c trees.c)

assay_test(checker-collections test/collections_test.c test/plain.c test/played.c LINK assay-check)
