# shellcheck shell=sh
# An HDFS with one NameNode and one DataNode, which stores the data of another system.
#   single.sh format|namenode|datanode
#   single.sh configure     only writes work/conf, for a client
#   single.sh wait          returns when files can be written
. "$(dirname "$0")/hadoop.sh"

# The NameNode is read-only until the DataNode has reported, but not for the usual 30 s after that.
configure "fs.defaultFS=hdfs://$NODES_NAMENODE" dfs.replication=1 dfs.namenode.safemode.min.datanodes=1 dfs.namenode.safemode.extension=0 \
  dfs.namenode.datanode.registration.ip-hostname-check=false "dfs.namenode.http-address=$HOST:$EXTRA_PORT" \
  "dfs.datanode.hostname=$HOST" "dfs.datanode.address=$HOST:$PORT" "dfs.datanode.ipc.address=$HOST:$PEER_PORT" \
  "dfs.datanode.http.address=$HOST:$EXTRA_PORT"
case $1 in
format) run_hadoop server.namenode.NameNode -format -nonInteractive ;;
namenode) run_hadoop server.namenode.NameNode ;;
datanode) run_hadoop server.datanode.DataNode ;;
wait) until (run_hadoop tools.DFSAdmin -safemode wait); do sleep 3; done ;;
esac
