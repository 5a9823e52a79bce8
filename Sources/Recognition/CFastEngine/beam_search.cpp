// The library's search for the likeliest text of a line, done by `PathSearch`. Searches that are asked for more than
// the best text stay with the library, and so do networks of another kind.

#include "path_search.h"

#include <list>

#include "detour.h"
#include "library_types.h"

// Elsewhere the library's compiler may have fused additions with multiplications, and ours may do so at other places.
#if defined(__x86_64__)

namespace fast {

namespace {

// The tree for a language, made when it is first read.
const CodeTree &tree_of(const library::Codes &codes) {
    thread_local std::list<CodeTree> trees;
    for (auto tree = trees.begin(); tree != trees.end(); ++tree) {
        if (!tree->is_of(codes)) continue;
        trees.splice(trees.begin(), trees, tree);
        return trees.front();
    }
    constexpr size_t most = 8;
    if (trees.size() == most) trees.pop_back();
    return trees.emplace_front(codes);
}

void decode(library::BeamSearch *search, const library::Activations &output, double other_factor, double offset,
    double least_in_word, const library::Characters *characters, int choice_mode) {
    const int width = output.real().rows, code_count = output.real().columns;
    const auto leave_it = [&] {
        original<decode>(search, output, other_factor, offset, least_in_word, characters, choice_mode);
    };
    if (choice_mode != 0 || characters == nullptr || search->is_simple || output.is_whole() || width <= 0)
        return leave_it();
    const CodeTree &tree = tree_of(*search->codes);
    if (tree.code_count() != code_count || tree.has_inside(search->blank)) return leave_it();

    thread_local PathSearch paths;
    const PathSearch::Settings settings = {
        static_cast<float>(other_factor), offset, static_cast<float>(least_in_word)};
    paths.run(*search, tree, *characters, settings, output.real().values, width, code_count);
}

const Replaced<decode> replaced_decode("_ZN9tesseract16RecodeBeamSearch6DecodeERKNS_9NetworkIOEdddPKNS_10UNICHARSETEi");

}  // namespace

}  // namespace fast

#endif
