# shellcheck shell=sh
# Starts a JournalNode. An observer reads the open segment from its cache.
. "$(dirname "$0")/hadoop.sh"
if [ "$CLIENT" = observer ]; then set -- dfs.ha.tail-edits.in-progress=true; fi
configure "dfs.journalnode.rpc-address=$HOST:$PORT" "dfs.journalnode.http-address=$HOST:$EXTRA_PORT" \
  "dfs.journalnode.edits.dir=$work_directory/data/journal" \
  "dfs.namenode.shared.edits.dir=qjournal://$(echo "$NODES_JOURNAL" | tr ' ' ';')/assay" "$@"
run_hadoop qjournal.server.JournalNode
