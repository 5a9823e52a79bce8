// The library's call for a network, answered by ours.

#pragma once

namespace fast {

/// Makes `has_refused_network` true, for a network that an earlier process has seen.
void note_refused_network();

}  // namespace fast
