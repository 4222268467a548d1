#include "harness/report/history/blocks.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <zlib.h>

#include "harness/common/html.h"

/* Size budget before base64 encoding. It keeps a page with a million operations, including scripts, under 5
 * MB. */
#define BUDGET_BYTES 3450000u
#define COLUMNS_BYTES_PER_MILLION 2900000u
#define WORDS_BYTES_MIN 400000u /* minimum budget for operation text, however long the history */
#define BLOCKS_MAX 2500u
#define TICK_MAX NS_PER_S
#define SAMPLES 12u /* number of blocks that are sampled to choose the tick */
#define FUNCTIONS_MAX 250u
#define WORDS_SIZE 2000u
/* Shorter limit on an operation's text, in bytes. It is used for a block with an operation of interest that
 * would not fit otherwise. */
#define WORDS_SIZE_LEAST 100u
#define CENTRES_MAX 16u

enum block_column {
  COLUMN_INVOCATION,
  COLUMN_DURATION,
  COLUMN_PROCESS,
  COLUMN_KIND,
  COLUMN_NODE,
  COLUMN_TERM,
  BLOCK_COLUMNS
};

struct block_packer {
  const struct blocks_source *source;
  size_t first, end; /* range of blocks included in the page */
  struct text functions[FUNCTIONS_MAX];
  size_t function_count;
  /* Indexed by function, outcome and answer code: one plus the index of that combination in `kinds`, or 0 if
   * it has not occurred yet. */
  uint16_t kind_of[FUNCTIONS_MAX + 1][3][ANSWER_CODES];
  json_t *kinds;
  struct bytes halves[2 * BLOCK_COLUMNS];
  struct bytes packed; /* output of the latest compression */
};

/* ---- Compression ---- */

/* Compresses the chunks into one zlib stream in `packed`, starting a new Huffman code for each chunk. */
static void compress_chunks(struct bytes *packed, const struct bytes *chunks, size_t count, int strategy) {
  z_stream stream = {0};
  int status = deflateInit2(&stream, 4, Z_DEFLATED, MAX_WBITS, 8, strategy);
  assert(status == Z_OK);
  bytes_clear(packed);
  for (size_t i = 0; i < count; i++) {
    const uInt budget = (uInt)(chunks[i].size + chunks[i].size / 4 + 256);
    stream.next_in = chunks[i].data;
    stream.avail_in = (uInt)chunks[i].size;
    stream.next_out = bytes_reserve(packed, budget);
    stream.avail_out = budget;
    status = deflate(&stream, i + 1 < count ? Z_BLOCK : Z_FINISH);
    packed->size += budget - stream.avail_out;
  }
  assert(status == Z_STREAM_END);
  deflateEnd(&stream);
}

static json_t *base64_of(const struct bytes *bytes) {
  unsigned char *text = xmalloc(bytes->size / 3 * 4 + 5);
  const int size = EVP_EncodeBlock(text, bytes->data, (int)bytes->size);
  json_t *string = json_stringn_nocheck((const char *)text, (size_t)size);
  free(text);
  return string;
}

/* ---- Columns ---- */

static const struct operation *operations_of(const struct block_packer *packer, size_t block, size_t *count) {
  const struct history *history = packer->source->history;
  const size_t left = history->count - block * BLOCK_OPERATIONS;
  *count = left < BLOCK_OPERATIONS ? left : BLOCK_OPERATIONS;
  return history->operations + block * BLOCK_OPERATIONS;
}

static uint64_t kind_of(struct block_packer *packer, const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  const struct text function =
      arguments->kind == OPERATION_CALL ? arguments->function : text_of(operation_name(arguments->kind));
  const enum answer_code code = operation->answer->code;
  size_t at = 0;
  while (at < packer->function_count && !text_equal(packer->functions[at], function))
    at++;
  if (at == packer->function_count && at < FUNCTIONS_MAX)
    packer->functions[packer->function_count++] = function;
  uint16_t *kind = &packer->kind_of[at][operation->outcome][code];
  if (*kind == 0) {
    const bool has_code = operation->outcome != OUTCOME_OK && code != ANSWER_OK && code != ANSWER_OTHER;
    json_array_append_new(packer->kinds,
                          json_pack("[o, i, s]", html_json_text(at < FUNCTIONS_MAX ? function : text_of("…")),
                                    (int)operation->outcome, has_code ? answer_name(code) : ""));
    *kind = (uint16_t)json_array_size(packer->kinds);
  }
  return *kind - 1u;
}

/* Appends a number to a column. The caller has reserved space in both halves. */
static void put(struct block_packer *packer, enum block_column column, uint64_t number) {
  struct bytes *half = &packer->halves[2 * (size_t)column];
  half->data[half->size++] = (uint8_t)(number < 0x80 ? number : number | 0x80);
  for (half++, number >>= 7; number != 0; number >>= 7)
    half->data[half->size++] = (uint8_t)(number < 0x80 ? number : number | 0x80);
}

static int64_t lowest_process(const struct operation *operations, size_t count) {
  int64_t lowest = INT64_MAX;
  for (size_t i = 0; i < count; i++)
    lowest = operations[i].process < lowest ? operations[i].process : lowest;
  return lowest;
}

/* Returns the time of an invocation or completion in ticks, but at least `least`. */
static uint64_t ticks_of(const struct blocks_source *source, const struct operation *operation,
                         bool completion, int64_t tick, uint64_t least) {
  const int64_t at = order_time(operation, completion, source->timed);
  const uint64_t ticks = at > source->zero ? ((uint64_t)at - (uint64_t)source->zero) / (uint64_t)tick : 0;
  return ticks > least ? ticks : least;
}

/* Compresses the columns of a block into `packed`. Returns the block's lowest process number. */
static int64_t pack_columns(struct block_packer *packer, size_t block, int64_t tick) {
  size_t count;
  const struct operation *operations = operations_of(packer, block, &count);
  const int64_t process = lowest_process(operations, count);
  for (size_t i = 0; i < ARRAY_SIZE(packer->halves); i++) {
    bytes_clear(&packer->halves[i]);
    bytes_reserve(&packer->halves[i], 9 * count);
  }
  uint64_t before = 0;
  for (const struct operation *operation = operations; operation < operations + count; operation++) {
    const uint64_t invoked = ticks_of(packer->source, operation, false, tick, before);
    const bool ended = operation->complete_event != NO_EVENT;
    put(packer, COLUMN_INVOCATION, invoked - before);
    put(packer, COLUMN_DURATION,
        ended ? ticks_of(packer->source, operation, true, tick, invoked) - invoked + 1 : 0);
    put(packer, COLUMN_PROCESS, (uint64_t)operation->process - (uint64_t)process);
    put(packer, COLUMN_KIND, kind_of(packer, operation));
    put(packer, COLUMN_NODE, operation->node < 0 ? 0 : (uint64_t)operation->node + 1);
    put(packer, COLUMN_TERM, operation_term(operation));
    before = invoked;
  }
  compress_chunks(&packer->packed, packer->halves, ARRAY_SIZE(packer->halves), Z_RLE);
  return process;
}

/* Returns the unit to which times are rounded: 1 if the history is short or has no times. Otherwise it is the
 * smallest of 1, 2, 5, 10 … ns, up to TICK_MAX, for which a sample of the blocks predicts that all will fit
 * the size budget. */
static int64_t choose_tick(struct block_packer *packer) {
  const size_t blocks = packer->end - packer->first, samples = blocks < SAMPLES ? blocks : SAMPLES;
  const size_t count = blocks * BLOCK_OPERATIONS;
  const double budget = COLUMNS_BYTES_PER_MILLION * (count > 1000000 ? (double)count / 1e6 : 1);
  if (!packer->source->timed || count <= BLOCKS_WORDS_MAX)
    return 1;
  int64_t tick = 1;
  for (int step = 0; tick < TICK_MAX; tick = step++ % 3 == 1 ? tick / 2 * 5 : tick * 2) {
    size_t size = 0;
    for (size_t i = 0; i < samples; i++) {
      pack_columns(packer, packer->first + i * (blocks - 1) / samples, tick);
      size += packer->packed.size;
    }
    if ((double)size * (double)blocks / (double)samples <= budget)
      break;
  }
  return tick;
}

/* Sets all members of a block except `lines`. Returns the compressed size. */
static size_t set_columns(struct block_packer *packer, json_t *object, size_t block, int64_t tick) {
  size_t count;
  operations_of(packer, block, &count);
  json_object_set_new(object, "count", json_integer((json_int_t)count));
  json_object_set_new(object, "tick", json_integer(tick));
  json_object_set_new(object, "process", json_integer(pack_columns(packer, block, tick)));
  json_object_set_new(object, "columns", base64_of(&packer->packed));
  return packer->packed.size;
}

/* -- Operation text -------------------------------------------------------------------------------------- */

/* Compresses the lines of a block into `packed`. The text of each operation is truncated to `words_size`. */
static void pack_lines(struct block_packer *packer, size_t block, size_t words_size) {
  const struct blocks_source *source = packer->source;
  struct bytes lines = {0};
  size_t count;
  const struct operation *operations = operations_of(packer, block, &count);
  for (size_t i = 0; i < count; i++) {
    const struct operation *operation = &operations[i];
    const size_t position = block * BLOCK_OPERATIONS + i;
    const uint32_t place = source->order->places ? source->order->places[position] : 0;
    char words[WORDS_SIZE];
    operation_print(operation, words, words_size);
    bytes_append_format(&lines, "%" PRId64 "\t%" PRIu64 "\t%" PRIu32 "\t%" PRId64 "\t%s\n",
                        (int64_t)(operation->invoke_index - (i > 0 ? operation[-1].invoke_index : 0)),
                        operation_commit(operation), place,
                        place ? source->order->points[position] - order_time(operation, false, source->timed)
                              : 0,
                        shown(words));
  }
  compress_chunks(&packer->packed, &lines, 1, Z_DEFAULT_STRATEGY);
  bytes_free(&lines);
}

/* Adds the member `lines` and unrounded times to a block if the extra bytes fit in `*budget`, and deducts
 * them from it. Returns false if they do not fit. */
static bool add_words(struct block_packer *packer, json_t *object, size_t block, size_t words_size,
                      size_t *budget) {
  const size_t coarse = json_string_length(json_object_get(object, "columns")) / 4 * 3;
  json_t *whole = json_object();
  size_t size = set_columns(packer, whole, block, 1);
  pack_lines(packer, block, words_size);
  size += packer->packed.size;
  const bool fits = size <= *budget + coarse;
  if (fits) {
    json_object_set_new(whole, "lines", base64_of(&packer->packed));
    json_object_update(object, whole);
    *budget = *budget + coarse - size;
  }
  json_decref(whole);
  return fits;
}

/* Adds lines to the blocks at increasing distances from the centres, until one does not fit. */
static void spread_words(struct block_packer *packer, json_t *blocks, size_t budget) {
  const struct blocks_source *source = packer->source;
  const size_t centres = source->centre_count < CENTRES_MAX ? source->centre_count : CENTRES_MAX;
  size_t left = BLOCKS_WORDS_MAX / BLOCK_OPERATIONS;
  for (size_t distance = 0; distance < json_array_size(blocks); distance++) {
    for (size_t i = 0; i < 2 * centres; i++) {
      const size_t centre = source->centres[i / 2] / BLOCK_OPERATIONS;
      /* If centre - distance wraps around, the index is out of range and json_array_get() returns NULL. */
      const size_t block = i % 2 ? centre + distance : centre - distance;
      json_t *object = json_array_get(blocks, block - packer->first);
      if (!object || json_object_get(object, "lines"))
        continue;
      if (left-- == 0)
        return;
      if (!add_words(packer, object, block, WORDS_SIZE, &budget) &&
          (distance > 0 || !add_words(packer, object, block, WORDS_SIZE_LEAST, &budget)))
        return;
    }
  }
}

void blocks_add(json_t *data, const struct blocks_source *source) {
  struct block_packer *packer = xcalloc(1, sizeof *packer);
  const size_t all = (source->history->count + BLOCK_OPERATIONS - 1) / BLOCK_OPERATIONS;
  const size_t wanted = source->centres[0] / BLOCK_OPERATIONS + BLOCKS_MAX / 4;
  packer->source = source;
  packer->kinds = json_array();
  packer->end = wanted > BLOCKS_MAX ? wanted : BLOCKS_MAX;
  packer->end = packer->end < all ? packer->end : all;
  packer->first = packer->end > BLOCKS_MAX ? packer->end - BLOCKS_MAX : 0;
  const int64_t tick = choose_tick(packer);
  json_t *blocks = json_array();
  size_t size = 0;
  for (size_t block = packer->first; block < packer->end; block++) {
    json_t *object = json_object();
    size += set_columns(packer, object, block, tick);
    json_array_append_new(blocks, object);
  }
  spread_words(packer, blocks, size + WORDS_BYTES_MIN < BUDGET_BYTES ? BUDGET_BYTES - size : WORDS_BYTES_MIN);
  json_object_set_new(data, "first", json_integer((json_int_t)packer->first * (json_int_t)BLOCK_OPERATIONS));
  json_object_set_new(data, "kinds", packer->kinds);
  json_object_set_new(data, "blocks", blocks);
  for (size_t i = 0; i < ARRAY_SIZE(packer->halves); i++)
    bytes_free(&packer->halves[i]);
  bytes_free(&packer->packed);
  free(packer);
}
