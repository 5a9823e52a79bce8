// Loading a language without what only the old character classifier reads.

#pragma once

namespace fast {

/// Languages are loaded so from now on, also before the engine reads pages. After `Detour::install`; `use` decides
/// again.
void load_less();

}  // namespace fast
