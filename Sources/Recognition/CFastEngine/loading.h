// Loading a language without what only the old character classifier reads.

#pragma once

namespace fast {

/// Languages are loaded so from now on, also before the engine reads pages. After `Detour::install`; `use` decides
/// again.
void load_less();

/// Whether a language was loaded that the old classifier reads, alone or beside a network. Notices only what is loaded
/// after `load_less`, or with the engine in use.
bool has_loaded_classifier();

}  // namespace fast
