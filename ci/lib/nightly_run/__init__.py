"""The implementation of ci/nightly and ci/gate.

A nightly run is a list of jobs. Each job is one command and produces one JSON record, in which the member `cell` holds the
job's name. The records are collected in results.jsonl, from which the reports are generated.

    command, options, gate    the two command lines
    jobs, plan                the available jobs, and their selection for a time budget
    runner, records, parts    running a job, interpreting its output, and merging the parts of a split job
    stored, resume            the results of runs that were killed, and of a gate that was interrupted
    tasks, slurm, slurm_cli   spreading the jobs over several machines
    ending, report, escape    summary.md, junit.xml, night.json and the exit code
    script, files, checkout, quoting    helpers
"""
