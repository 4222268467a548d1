#include "systems/clients/etcd_calls.h"

#include <stdlib.h>

#include "etcd.pb-c.h"

struct etcd_call {
  enum etcd_request_kind kind;
  etcd_done *done;
  void *context;
  char name[]; /* member name for ETCD_FIND_MEMBER */
};

/* ---- Requests ---- */

static ProtobufCBinaryData data_of(struct text text) {
  return (ProtobufCBinaryData){text.size, (uint8_t *)(uintptr_t)text.data};
}

void etcd_pack(struct bytes *out, const ProtobufCMessage *message) {
  const size_t size = protobuf_c_message_get_packed_size(message);
  unsigned char *at = bytes_reserve(out, GRPC_PREFIX + size);
  protobuf_c_message_pack(message, at + GRPC_PREFIX);
  out->size = GRPC_PREFIX + size;
}

static void pack_list(const struct etcd_request *request, struct bytes *out) {
  Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
  struct bytes from = {0};
  bytes_append_format(&from, "%.*s/", (int)request->key.size, request->key.data);
  /* The range is from "KEY/" up to "KEY0", because '0' follows '/' in ASCII. */
  unsigned char *to = xmalloc(from.size);
  memcpy(to, from.data, from.size);
  to[from.size - 1]++;
  range.key = data_of(text_of_bytes(&from));
  range.range_end = data_of(text_make(to, from.size));
  range.keys_only = true;
  etcd_pack(out, &range.base);
  free(to);
  bytes_free(&from);
}

static void pack_swap(const struct etcd_request *request, struct bytes *out) {
  Etcdserverpb__Compare compare = ETCDSERVERPB__COMPARE__INIT, *compares[] = {&compare};
  Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
  Etcdserverpb__RequestOp operation = ETCDSERVERPB__REQUEST_OP__INIT, *operations[] = {&operation};
  Etcdserverpb__TxnRequest transaction = ETCDSERVERPB__TXN_REQUEST__INIT;
  compare.key = put.key = data_of(request->key);
  if (request->by_version) {
    compare.target = ETCDSERVERPB__COMPARE__TARGET__VERSION;
    compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION;
    compare.version = strtoll(request->expected.data, NULL, 10);
  } else {
    compare.target = ETCDSERVERPB__COMPARE__TARGET__VALUE;
    compare.target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE;
    compare.value = data_of(request->expected);
  }
  put.value = data_of(request->value);
  operation.request_put = &put;
  transaction.n_compare = transaction.n_success = 1;
  transaction.compare = compares;
  transaction.success = operations;
  etcd_pack(out, &transaction.base);
}

/* Encodes the request into `out` and returns its gRPC method. */
static const char *encode(const struct etcd_request *request, struct bytes *out) {
  Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
  Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
  Etcdserverpb__DeleteRangeRequest removal = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
  Etcdserverpb__MoveLeaderRequest move = ETCDSERVERPB__MOVE_LEADER_REQUEST__INIT;
  Etcdserverpb__CompactionRequest compaction = ETCDSERVERPB__COMPACTION_REQUEST__INIT;
  Etcdserverpb__Empty nothing = ETCDSERVERPB__EMPTY__INIT;
  switch (request->kind) {
  case ETCD_GET:
    range.key = data_of(request->key);
    etcd_pack(out, &range.base);
    return "/etcdserverpb.KV/Range";
  case ETCD_LIST:
    pack_list(request, out);
    return "/etcdserverpb.KV/Range";
  case ETCD_PUT:
    put.key = data_of(request->key);
    put.value = data_of(request->value);
    etcd_pack(out, &put.base);
    return "/etcdserverpb.KV/Put";
  case ETCD_DELETE:
    removal.key = data_of(request->key);
    etcd_pack(out, &removal.base);
    return "/etcdserverpb.KV/DeleteRange";
  case ETCD_SWAP:
    pack_swap(request, out);
    return "/etcdserverpb.KV/Txn";
  case ETCD_COMPACT:
    compaction.revision = request->revision;
    etcd_pack(out, &compaction.base);
    return "/etcdserverpb.KV/Compact";
  case ETCD_MOVE_LEADER:
    move.target_id = request->member;
    etcd_pack(out, &move.base);
    return "/etcdserverpb.Maintenance/MoveLeader";
  case ETCD_FIND_MEMBER:
    etcd_pack(out, &nothing.base);
    return "/etcdserverpb.Cluster/MemberList";
  case ETCD_STATUS:
    etcd_pack(out, &nothing.base);
    return "/etcdserverpb.Maintenance/Status";
  case ETCD_HASH:
    break;
  }
  /* `Hash` would also cover what healthy members store differently, such as the order of the voters. */
  etcd_pack(out, &nothing.base);
  return "/etcdserverpb.Maintenance/HashKV";
}

/* -- Responses ------------------------------------------------------------------------------------------- */

#define UNPACK(type, message, size) type##__unpack(NULL, size, message)
#define DISCARD(type, response) type##__free_unpacked(response, NULL)

static void on_range(const struct etcd_call *call, struct etcd_answer *answer, const unsigned char *message,
                     size_t size) {
  Etcdserverpb__RangeResponse *response = UNPACK(etcdserverpb__range_response, message, size);
  if (response) {
    answer->error = NULL;
    answer->count = response->n_kvs;
    if (response->n_kvs > 0) {
      answer->value = text_make(response->kvs[0]->value.data, response->kvs[0]->value.len);
      answer->version = response->kvs[0]->version;
    }
  }
  call->done(call->context, answer);
  DISCARD(etcdserverpb__range_response, response);
}

static void read_put(struct etcd_answer *answer, const unsigned char *message, size_t size) {
  Etcdserverpb__PutResponse *response = UNPACK(etcdserverpb__put_response, message, size);
  if (response) {
    answer->error = NULL;
    answer->count = 1;
    answer->revision = response->header ? response->header->revision : 0;
  }
  DISCARD(etcdserverpb__put_response, response);
}

static void read_deleted(struct etcd_answer *answer, const unsigned char *message, size_t size) {
  Etcdserverpb__DeleteRangeResponse *response = UNPACK(etcdserverpb__delete_range_response, message, size);
  if (response) {
    answer->error = NULL;
    answer->count = (size_t)response->deleted;
    answer->revision = response->header ? response->header->revision : 0;
  }
  DISCARD(etcdserverpb__delete_range_response, response);
}

static void read_swapped(struct etcd_answer *answer, const unsigned char *message, size_t size) {
  Etcdserverpb__TxnResponse *response = UNPACK(etcdserverpb__txn_response, message, size);
  if (response) {
    answer->error = NULL;
    answer->count = response->succeeded ? 1 : 0;
  }
  DISCARD(etcdserverpb__txn_response, response);
}

static void read_header(struct etcd_answer *answer, const Etcdserverpb__ResponseHeader *header) {
  answer->error = NULL;
  answer->member = header->member_id;
  answer->revision = header->revision;
}

static void read_status(struct etcd_answer *answer, const unsigned char *message, size_t size) {
  Etcdserverpb__StatusResponse *response = UNPACK(etcdserverpb__status_response, message, size);
  if (response && response->header) {
    read_header(answer, response->header);
    answer->leader = response->leader;
  }
  DISCARD(etcdserverpb__status_response, response);
}

static void read_hash(struct etcd_answer *answer, const unsigned char *message, size_t size) {
  Etcdserverpb__HashResponse *response = UNPACK(etcdserverpb__hash_response, message, size);
  if (response && response->header) {
    read_header(answer, response->header);
    answer->hash = response->hash;
  }
  DISCARD(etcdserverpb__hash_response, response);
}

static void find_member(const struct etcd_call *call, struct etcd_answer *answer,
                        const unsigned char *message, size_t size) {
  Etcdserverpb__MemberListResponse *response = UNPACK(etcdserverpb__member_list_response, message, size);
  if (response)
    answer->error = NULL;
  for (size_t i = 0; response && i < response->n_members; i++)
    if (strcmp(response->members[i]->name, call->name) == 0)
      answer->member = response->members[i]->id;
  DISCARD(etcdserverpb__member_list_response, response);
}

static void take_answer(const struct etcd_call *call, const unsigned char *message, size_t size) {
  struct etcd_answer answer = {.error = "malformed response"};
  switch (call->kind) {
  case ETCD_GET:
  case ETCD_LIST:
    on_range(call, &answer, message, size);
    return;
  case ETCD_PUT:
    read_put(&answer, message, size);
    break;
  case ETCD_COMPACT:
  case ETCD_MOVE_LEADER:
    answer.error = NULL;
    break;
  case ETCD_DELETE:
    read_deleted(&answer, message, size);
    break;
  case ETCD_SWAP:
    read_swapped(&answer, message, size);
    break;
  case ETCD_STATUS:
    read_status(&answer, message, size);
    break;
  case ETCD_HASH:
    read_hash(&answer, message, size);
    break;
  case ETCD_FIND_MEMBER:
    find_member(call, &answer, message, size);
  }
  call->done(call->context, &answer);
}

static void on_called(void *context, int status, const unsigned char *message, size_t size) {
  struct etcd_call *call = context;
  if (status == 0)
    take_answer(call, message, size);
  else
    call->done(call->context, &(struct etcd_answer){.error = grpc_status_name(status),
                                                    .error_text = text_make((const char *)message, size)});
  free(call);
}

void etcd_call(struct grpc *grpc, const struct etcd_request *request, etcd_done *done, void *context) {
  const size_t name = request->kind == ETCD_FIND_MEMBER ? request->key.size : 0;
  struct etcd_call *call = xmalloc(sizeof *call + name + 1);
  struct bytes message = {0};
  *call = (struct etcd_call){.kind = request->kind, .done = done, .context = context};
  memcpy(call->name, request->key.data ? request->key.data : "", name);
  call->name[name] = '\0';
  const char *method = encode(request, &message);
  grpc_call(grpc, method, &message, on_called, call);
}
