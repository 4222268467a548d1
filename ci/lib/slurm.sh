# shellcheck shell=bash disable=SC2034,SC2154 # what one of the files sets, another uses
# Has Slurm run the tasks of a night (ci/lib/tasks.sh) as job arrays, until each has a result or was lost too often. For ci/nightly,
# which sets sbatch_options, jobs, tries, queue_max and latency_seconds. docs/many-machines.md tells what a user sees.
#
# Results alone say what is done; squeue only tells which tasks need not be submitted again, and why one was lost. So no accounting
# is needed, and whatever goes wrong in between costs at most a task that runs twice. $out/slurm/submitted.txt has a line
# "JOB TASK" for each job, from which a later call goes on.

poll_seconds=${ASSAY_POLL_SECONDS:-10}
silence_max_seconds=900 # of a controller that does not answer

declare -A job_of=()     # task -> its job, ARRAY_INDEX, while something is expected of that
declare -A ended_at=()   # task -> when its job was first seen to have ended
declare -A losses=()     # task -> how often this call has lost it
declare -A queue=()      # job -> "STATE|NODE|WAIT-STATUS|REASON"
declare -A told=()
open=()                  # tasks without a result that are still tried
given_up=()
blind_nodes=             # they do not see our files; with commas
refusal=                 # what the last command of Slurm that failed has said
trouble=                 # why the night cannot go on

say_once() { [ -n "${told[$1]-}" ] || say "$1"; told[$1]=1; }

require_slurm() {
  local program
  for program in sbatch squeue scancel scontrol; do
    command -v $program >/dev/null ||
      fail "there is no $program on the PATH: call this where jobs are submitted (Debian's package is slurm-client), or leave --slurm out"
  done
  unset "${!SQUEUE_@}" "${!SCANCEL_@}" # a user's filters would hide jobs
}

read_queue() {
  local lines array index rest
  lines=$(squeue --me --all --name="$job_name" --states=all --array --noheader \
    --Format='ArrayJobID:|,ArrayTaskID:|,State:|,NodeList:|,exit_code:|,Reason:' 2>"$out/slurm/squeue.log") ||
    { refusal=$(paste -sd ' ' "$out/slurm/squeue.log"); return 1; }
  queue=()
  while IFS='|' read -r array index rest; do queue[${array}_$index]=$rest; done <<<"$lines"
}

# submit_array MINUTES TASK…
submit_array() {
  local limit=$1 answer index=0 task excluded=$blind_nodes option
  shift
  for option in "${sbatch_options[@]}"; do [[ -z $excluded || $option != --exclude=* ]] || excluded+=,${option#*=}; done
  # Of two options the later counts. A job that Slurm itself requeued would not be counted, and would wait two minutes.
  if ! answer=$(sbatch --time="$limit" --cpus-per-task="${jobs:-2}" "${sbatch_options[@]}" ${excluded:+"--exclude=$excluded"} \
    --parsable --job-name="$job_name" --array="0-$(($# - 1))" --nodes=1 --ntasks=1 --no-requeue --chdir=/ --output=/dev/null \
    ci/lib/slurm-job "$PWD" "$out" "$latency_seconds" "$bin" "$bugs_bin" "$@" 2>"$out/slurm/sbatch.log") ||
    ! [[ ${answer##*$'\n'} =~ ^[0-9]+ ]]; then
    refusal=$(paste -sd ' ' "$out/slurm/sbatch.log")
    return 1
  fi
  local array=${BASH_REMATCH[0]}
  for task; do
    job_of[$task]=${array}_$((index++))
    echo "${job_of[$task]} $task"
  done >>"$out/slurm/submitted.txt"
  say "job array $array: $# of the tasks"
}

# Submits open tasks that have no job, as far as the queue has room: an array for each limit of time. Fails if Slurm did not answer.
submit_open() {
  local task limit limits=() tasks first room=$((queue_max - ${#job_of[@]}))
  local -A with_limit=()
  for task in "${open[@]}"; do
    [ -z "${job_of[$task]-}" ] && [ $((room--)) -gt 0 ] || continue
    limit=${minutes_of[task]}
    [ -n "${with_limit[$limit]-}" ] || limits+=("$limit")
    with_limit[$limit]+=" $task"
  done
  for limit in "${limits[@]}"; do
    read -ra tasks <<<"${with_limit[$limit]}"
    for ((first = 0; first < ${#tasks[@]}; first += array_max)); do
      ! $interrupted || return 0
      submit_array "$limit" "${tasks[@]:first:array_max}" && continue
      [[ ! $refusal =~ timed\ out|Unable\ to\ contact|temporarily ]] || return 1
      # What is in the queue goes on. A limit on the number of jobs may allow more when that has ended.
      if [ ${#job_of[@]} -gt 0 ]; then
        say_once "sbatch refuses, and is asked again later: $refusal"
      elif ! $interrupted; then
        trouble="sbatch refuses: $refusal${blind_nodes:+ (without $blind_nodes, which do not see the files)}. Options for it are given"
        trouble+=" with --sbatch, processors with --jobs, a limit on submitted jobs with --queue"
      fi
      return 0
    done
  done
  return 0
}

lose() { # TASK REASON
  note_loss "$1" "$2"
  losses[$1]=$((${losses[$1]-0} + 1))
  [ "${losses[$1]}" -lt "$tries" ] || given_up+=("$1")
  say "task $1 is lost (try ${losses[$1]} of $tries): $2"
}

# Where other nodes have begun tasks, this one is at fault, and gets no more.
blind() { # NODE WHAT
  local begun=("$out"/tasks/*/*/logs)
  if [ -e "${begun[0]}" ]; then
    [[ ,$blind_nodes, == *,$1,* ]] || blind_nodes+=${blind_nodes:+,}$1
    say_once "node $1 $2, and is left out"
  else
    trouble="node $1 $2: checkout and --output must be on a file system that all nodes share under the same path"
    trouble+=" (--latency-wait if it is slow, --sbatch --exclude=$1 if this node alone is at fault)"
  fi
}

# look_after TASK: one that has a job and no result.
look_after() {
  local task=$1 job=${job_of[$1]} state node status reason words
  IFS='|' read -r state node status reason <<<"${queue[$job]-FORGOTTEN||0|}"
  local where="job $job${node:+ on $node}"
  case $state/$((status >> 8)) in
  PENDING/*)
    case $reason in
    None | Priority | Resources) ;;
    PartitionTimeLimit | PartitionConfig | BadConstraints | *MaxWallDurationPerJobLimit)
      trouble="job $job would wait for ever ($reason): ask for less with --sbatch --time=MINUTES or --jobs, or for another partition" ;;
    *) say_once "jobs wait: $reason" ;;
    esac
    return
    ;;
  FAILED/71) blind "$node" "does not see $PWD with its programs" ;;
  FAILED/72) blind "$node" "does not see $out, or may not write there" ;;
  COMPLETED/* | FORGOTTEN/*)
    : "${ended_at[$task]:=$SECONDS}"
    say_once "of jobs that have ended no result is to be seen yet: the file system has $latency_seconds s to show it"
    [ $((SECONDS - ${ended_at[$task]})) -gt "$latency_seconds" ] || return 0
    lose "$task" "$where has ended, and $latency_seconds s later no result is to be seen"
    ;;
  FAILED/*)
    words=$(last_words "$out/slurm/$job.log" 2>/dev/null)
    if [ $((status & 127)) -eq 0 ]; then status="exit code $((status >> 8))"; else status="signal $((status & 127))"; fi
    lose "$task" "$where ended with $status${words:+: $words}"
    ;;
  BOOT_FAIL/* | CANCELLED/* | DEADLINE/* | NODE_FAIL/* | OUT_OF_MEMORY/* | PREEMPTED/* | TIMEOUT/*) lose "$task" "$where ended as $state" ;;
  *) return ;;
  esac
  unset "job_of[$task]" "ended_at[$task]"
}

# Takes from `open` what has a result or is given up.
look_after_open() {
  local task still=()
  for task in "${open[@]}"; do
    if has_result "$task"; then
      unset "job_of[$task]"
      continue
    fi
    [ -z "${job_of[$task]-}" ] || look_after "$task"
    [ "${losses[$task]-0}" -ge "$tries" ] || still+=("$task")
  done
  open=("${still[@]}")
  say_once "$((task_count - ${#open[@]})) of $task_count tasks are done"
}

# What earlier calls have submitted and is still to be waited for. What they have lost gets its tries anew.
adopt_jobs() {
  local job task
  while read -r job task; do
    case ${queue[$job]-} in PENDING* | CONFIGURING* | RUNNING* | SUSPENDED* | COMPLET*) job_of[$task]=$job ;; esac
  done <"$out/slurm/submitted.txt"
}

poll() {
  if read_queue && look_after_open && { [ -n "$trouble" ] || submit_open; }; then
    heard_at=$SECONDS
  elif [ $((SECONDS - heard_at)) -gt $silence_max_seconds ]; then
    trouble="Slurm has not answered for $silence_max_seconds s: $refusal"
  elif ! $interrupted; then
    say_once "Slurm does not answer, and is asked again: $refusal"
  fi
}

# Returns when there is nothing more to wait for, and no job is left. Sets `given_up`; `trouble` and `interrupted` if it ends early.
run_on_slurm() {
  local job_name array_max config minutes_of=() task_count=0 seconds heard_at=$SECONDS
  job_name=assay-$(planned id)
  mkdir -p "$out/slurm"
  : >>"$out/slurm/submitted.txt"
  # Beyond the cell's own limit: the time that it has to end in, and the wait for files.
  while read -r _ seconds _; do
    open+=($((++task_count)))
    minutes_of[task_count]=$((($(limit_seconds "$seconds") + ending_seconds + latency_seconds) / 60 + 2))
  done <"$out/tasks.txt"
  config=$(scontrol show config 2>&1) || fail "Slurm does not answer: ${config//$'\n'/ }"
  array_max=$(awk '$1 == "MaxArraySize" { size = $3 } match($0, /max_array_tasks=[0-9]+/) { tasks = substr($0, RSTART + 16) + 0 }
    END { print tasks && tasks < size ? tasks : size + 0 }' <<<"$config")
  [ "$array_max" -gt 0 ] || fail "this Slurm allows no job arrays: its MaxArraySize is 0"
  read_queue || fail "Slurm does not answer: $refusal"
  adopt_jobs

  trap 'interrupted=true' INT TERM
  until $interrupted; do
    poll || true # Ctrl-C ends whatever program it has called
    [ ${#open[@]} -gt 0 ] && [ -z "$trouble" ] || break
    sleep "$poll_seconds" 8>&- &
    wait $! || kill $! 2>/dev/null || true
  done
  trap '' INT TERM # what follows is short, and must be done
  [ -z "$trouble" ] || interrupted=true
  ! $interrupted || say "the jobs are cancelled; \`ci/nightly --slurm --output ${out@Q}\` goes on from here"
  # By name: also a job that runs a second time, or whose number a call that died has not written down.
  scancel --user="$(id -u)" --name="$job_name" || say "jobs may be left: scancel --name=$job_name"
}
