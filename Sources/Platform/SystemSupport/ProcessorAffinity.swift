// The cores on which the kernel schedules this process.

import CShims

/// The CPU affinity of this process.
package enum ProcessorAffinity {
    /// The number of cores that are online and allowed by affinity and cpusets; nil if the kernel does not say.
    ///
    /// `Cpus_allowed_list` in /proc is no substitute: on virtual machines it includes cores that could be hot-plugged.
    package static var coreCount: Int? {
        let count = affinity_core_count()
        return count > 0 ? Int(count) : nil
    }
}
