#!/bin/bash
# Lends the machines of an allocation to a cluster: sbatch --nodes=20 --time=8:00:00 ocr-nodes.sbatch SEED
#
# SEED is a node that stays, on a login machine for instance: submit there. KEY is the file with the cluster's key, on a disk
# that all machines have. Three minutes before the end Slurm sends SIGTERM: each node hands over what only it has, and ends.
# ARCHIVE is the portable archive on such a disk, packed or unpacked; without it, ocr-node must be in PATH.
# To end a job early, use `scancel --signal=TERM JOB`: plain scancel allows only KillWait, commonly 30 s.
#SBATCH --job-name=ocr
#SBATCH --ntasks-per-node=1
#SBATCH --exclusive
#SBATCH --mem=0
#SBATCH --signal=TERM@180
# Without this the failure of one machine ends all.
#SBATCH --no-kill
set -eu
export seed=${1:?name the SEED} key=${KEY:-$HOME/cluster.key}
export archive=${ARCHIVE:-}
[ -z "$archive" ] || [ -r "$archive" ] || { echo "ARCHIVE=$archive cannot be read" >&2 && exit 78; }
# An allocation ends all at once, so all lent machines are one failure domain. SEED, which is outside it, then holds a replica
# of every shard.
export zone=slurm
# SCRATCH_DISK must be a local disk with a short path. Some sites delete /tmp when a job ends.
export data=${SCRATCH_DISK:-/tmp}/ocr-$SLURM_JOB_ID
# A node that ends does not end the others. A job that was requeued finds its folder again; another user's is not taken.
# shellcheck disable=SC2016 # The shells of the tasks have the variables.
srun --no-kill --kill-on-bad-exit=0 --wait=0 --cpu-bind=none sh -ec '
    [ ! -L "$data" ] && [ -O "$data" ] || mkdir -m 700 "$data"
    printf "[work]\nstop_deadline = \"150s\"\n" >"$data/cluster.conf"
    if [ -f "$archive" ]; then
        mkdir -p "$data/program" && tar -xzf "$archive" -C "$data/program" --strip-components=1
        archive=$data/program
    fi
    exec "${archive:+$archive/bin/}ocr-node" join "$seed" --key "$key" --zone "$zone" --data-dir "$data" --config "$data/cluster.conf"'
