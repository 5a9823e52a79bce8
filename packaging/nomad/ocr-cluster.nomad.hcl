# A node on every machine of a Nomad cluster: nomad job run -var cores=8 packaging/nomad/ocr-cluster.nomad.hcl
#
# The machines have the package, its service turned off (systemctl disable --now ocr-node), or for `archive` only the user ocr
# and its folder /var/lib/ocr. They also have the cluster's key, and /etc/ocr-cluster/cluster.conf with seeds, key and
# `stop_deadline = "150s"`. Nomad waits as long for a drain only where its clients have `max_kill_timeout = "3m"`. They also have
# to allow the driver: plugin "raw_exec" { config { enabled = true } }.

variable "cores" {
  description = "Cores of each machine for the node, a worker on each. A machine that has fewer free gets no node."
  type        = number
}

variable "zone" {
  description = "Failure domain of each machine, such as $${meta.rack}. Empty takes the availability zone from the cloud."
  type        = string
  default     = "$${node.datacenter}"
}

variable "archive" {
  description = "The folder in which each machine has unpacked the portable archive. Empty runs the installed package."
  type        = string
  default     = ""
}

job "ocr-cluster" {
  type = "system"

  # An update restarts one node at a time, so the other replicas stay available.
  update {
    max_parallel     = 1
    min_healthy_time = "1m"
  }

  group "node" {
    network {
      port "nodes" {
        static = 7400
      }
    }

    task "node" {
      driver       = "raw_exec"
      user         = "ocr"
      kill_signal  = "SIGTERM"
      kill_timeout = "3m"

      config {
        command = var.archive == "" ? "/usr/bin/ocr-node" : "${var.archive}/bin/ocr-node"
        args    = ["start", "--config", "/etc/ocr-cluster/cluster.conf", "--data-dir", "/var/lib/ocr", "--zone", var.zone]
      }

      resources {
        cores  = var.cores
        memory = 512 + 512 * var.cores
      }
    }
  }
}
