// Loading a language without what only the old character classifier reads.
//
// The library's list of letters that look alike takes five sixths of the time in which a language is loaded, and some
// megabytes. A handle that reads with a network alone never looks at it, nor at the groups of letters that it adds to
// the classifier's characters.

#include "loading.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <string>
#include <vector>

#include "detour.h"
#include "library_types.h"

namespace fast {

namespace {

using Text = std::string;
using Texts = std::vector<std::string>;

constexpr int network_only = 1;

// Whether a network alone reads the language that this thread loads.
thread_local bool is_for_network = false;

std::atomic<bool> has_classifier{false};

template <typename Load>
bool loading(Load load) {
    is_for_network = false;
    const bool is_loaded = load();
    if (is_loaded && !is_for_network) has_classifier = true;
    is_for_network = false;
    return is_loaded;
}

bool load_language(void *engine, const Text &program, const Text &language, int mode, char **configurations, int count,
    const Texts *names, const Texts *values, bool is_checked, void *data) {
    return loading([&] {
        return original<load_language>(
            engine, program, language, mode, configurations, count, names, values, is_checked, data);
    });
}

bool load_language_alone(void *engine, const Text &language, int mode, char **configurations, int count,
    const Texts *names, const Texts *values, bool is_checked, void *data) {
    return loading([&] {
        return original<load_language_alone>(engine, language, mode, configurations, count, names, values, is_checked, data);
    });
}

bool load_network(void *network, const library::Parameters *parameters, const Text &language, void *data) {
    const bool is_loaded = original<load_network>(network, parameters, language, data);
    // Not the mode that was asked for: by now the default has become one that suits the model.
    const auto says_so = [](const library::Parameter<int32_t> *parameter) {
        return std::strcmp(parameter->name, "tessedit_ocr_engine_mode") == 0 && parameter->value == network_only;
    };
    is_for_network = is_loaded && std::any_of(parameters->integers.begin(), parameters->integers.end(), says_so);
    return is_loaded;
}

void load_look_alikes(void *table, const void *known, void *file, int debug_level, bool is_learning, void *characters) {
    if (!is_for_network) original<load_look_alikes>(table, known, file, debug_level, is_learning, characters);
}

// Up to 5.5.2, and from 5.5.3 on.
Replaced<load_language> replaced_load_language(
    "_ZN9tesseract9Tesseract24init_tesseract_lang_dataERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEES8_"
    "NS_13OcrEngineModeEPPciPKSt6vectorIS6_SaIS6_EESG_bPNS_15TessdataManagerE", Presence::depends_on_build);
Replaced<load_language_alone> replaced_load_language_alone(
    "_ZN9tesseract9Tesseract24init_tesseract_lang_dataERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE"
    "NS_13OcrEngineModeEPPciPKSt6vectorIS6_SaIS6_EESG_bPNS_15TessdataManagerE", Presence::depends_on_build);
Replaced<load_network> replaced_load_network(
    "_ZN9tesseract14LSTMRecognizer4LoadEPKNS_13ParamsVectorsERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEEPNS_"
    "15TessdataManagerE");
Replaced<load_look_alikes> replaced_load_look_alikes(
    "_ZN9tesseract13UnicharAmbigs17LoadUnicharAmbigsERKNS_10UNICHARSETEPNS_5TFileEibPS1_");

}  // namespace

void load_less() {
    replaced_load_language.use(true);
    replaced_load_language_alone.use(true);
    replaced_load_network.use(true);
    replaced_load_look_alikes.use(true);
}

bool has_loaded_classifier() { return has_classifier; }

}  // namespace fast
