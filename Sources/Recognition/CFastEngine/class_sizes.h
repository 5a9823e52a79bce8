#pragma once

namespace fast {

/// Notes the prototypes of every legacy classifier that is loaded or freed from now on, whether the engine is in use or not.
void watch_prototypes();

}  // namespace fast
