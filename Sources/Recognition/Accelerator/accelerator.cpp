// Decides, inside the `tesseract` command, whether the fast engine may recognise (docs/internals/fast-engine.md#accelerate).
//
// The command sets its variables, loads its models and then reads images. An unverified variable is noticed before the models
// are loaded, so that the library loads them in its own way too. The rest is decided before the first image.

#include "accelerator.h"

#include <fenv.h>
#include <malloc.h>
#include <sys/stat.h>
#include <tesseract/baseapi.h>

#include <cstring>
#include <fstream>
#include <string>
#include <vector>

#include "detour.h"
#include "fast_engine.h"
#include "forked_self_test.h"
#include "loading.h"
#include "object_pool.h"

namespace accelerator {

namespace {

using fast::original;
using fast::Replaced;
using tesseract::TessBaseAPI;
using Texts = std::vector<std::string>;

// The command has one handle and one thread.
struct {
    char **arguments = nullptr;
    ocr_report *report = nullptr;
    // Set once its models are being loaded.
    TessBaseAPI *handle = nullptr;
    int configurations_read = 0;
    int floating_point_traps = 0;
    bool is_decided = false;
} command;

void fall_back(const std::string &reason) {
    command.is_decided = true;
    fast::use(false);
    feclearexcept(FE_ALL_EXCEPT);
    if (command.floating_point_traps > 0) feenableexcept(command.floating_point_traps);
    command.report("unmodified", reason.c_str());
}

void check_variable(const std::string &name, const char *value) {
    if (!command.is_decided && !fast::is_verified(*command.handle, name.c_str(), value))
        fall_back("the fast engine is not verified with " + name);
}

// Up to 5.4, the command sets these only after it has loaded the models.
void check_arguments() {
    for (char **argument = command.arguments; *argument != nullptr; argument++) {
        if (std::strcmp(argument[0], "-c") != 0 || argument[1] == nullptr) continue;
        if (const char *const equals = std::strchr(argument[1], '='))
            check_variable(std::string(argument[1], equals - argument[1]), equals + 1);
    }
}

void check_configuration(const char *path) {
    struct stat status;
    if (stat(path, &status) != 0) return;
    // A pipe can be read only once.
    if (!S_ISREG(status.st_mode)) return fall_back(std::string(path) + " is not a regular file");
    std::ifstream file(path);
    for (std::string line; !command.is_decided && std::getline(file, line);) {
        line.erase(line.find_last_not_of('\r') + 1);
        const size_t gap = line.find_first_of(" \t"), value = line.find_first_not_of(" \t", gap);
        check_variable(line.substr(0, gap), value != std::string::npos ? &line[value] : "");
    }
}

// As in a worker, but for the life of the process, which is short.
void keep_freed_memory() {
    mallopt(M_MMAP_MAX, 0);
    mallopt(M_TRIM_THRESHOLD, 192 << 20);
    mallopt(M_MXFAST, 0);
}

void decide(TessBaseAPI &api) {
    if (command.is_decided) return;
    if (&api != command.handle) return fall_back("the command has loaded its models in an unknown way");
    // Orientation is always detected by the legacy classifier, and that use of it is verified.
    const bool is_detection =
        api.GetPageSegMode() == tesseract::PSM_OSD_ONLY && std::strcmp(api.GetInitLanguagesAsString(), "osd") == 0;
    if (fast::has_loaded_classifier() && !is_detection) return fall_back("the legacy engine is in use");
    command.is_decided = true;
    const Verdict verdict = test_once(api);
    if (!verdict.has_passed) return fall_back(verdict.details);
    keep_freed_memory();
    // Also for layout analysis and orientation alone, which the engine does not wrap.
    new fast::PooledAllocation;
    const char *const instructions = fast::has_refused_network() ? nullptr : fast::instructions();
    command.report(
        "fast", (std::string(instructions != nullptr ? instructions : "networks by the library") + ", " + verdict.details).c_str());
}

int initialise(TessBaseAPI *api, const char *directory, const char *languages, int mode, char **configurations, int count,
    const Texts *names, const Texts *values, bool skips_debugging) {
    if (command.handle == nullptr) {
        command.handle = api;
        // The command traps invalid operations and overflows, which vector code may have in lanes that it discards.
        command.floating_point_traps = fedisableexcept(FE_ALL_EXCEPT);
        // Creates the variables with their defaults. Loading starts with new ones.
        api->SetPageSegMode(tesseract::PSM_SINGLE_BLOCK);
        check_arguments();
        for (size_t i = 0; names != nullptr && values != nullptr && i < names->size(); i++)
            check_variable((*names)[i], (*values)[i].c_str());
    }
    const int status =
        original<initialise>(api, directory, languages, mode, configurations, count, names, values, skips_debugging);
    if (command.is_decided) return status;
    if (status != 0) {
        fall_back("the models cannot be loaded");
    } else if (command.configurations_read < count) {
        fall_back("the library has read its configuration files in an unknown way");
    }
    return status;
}

bool read_configuration(const char *path, int constraint, void *variables) {
    command.configurations_read++;
    if (command.handle != nullptr && !command.is_decided) check_configuration(path);
    return original<read_configuration>(path, constraint, variables);
}

bool process_pages(TessBaseAPI *api, const char *path, const char *retry, int timeout, void *renderer) {
    decide(*api);
    return original<process_pages>(api, path, retry, timeout, renderer);
}

// Page segmentation mode 2 begins here.
void set_image(TessBaseAPI *api, Pix *image) {
    decide(*api);
    original<set_image>(api, image);
}

Replaced<initialise> replaced_initialise(
    "_ZN9tesseract11TessBaseAPI4InitEPKcS2_NS_13OcrEngineModeEPPciPKSt6vectorINSt7__cxx1112basic_stringIcSt11char_"
    "traitsIcESaIcEEESaISC_EESG_b");
Replaced<read_configuration> replaced_read_configuration(
    "_ZN9tesseract10ParamUtils14ReadParamsFileEPKcNS_18SetParamConstraintEPNS_13ParamsVectorsE");
Replaced<process_pages> replaced_process_pages("_ZN9tesseract11TessBaseAPI12ProcessPagesEPKcS2_iPNS_18TessResultRendererE");
Replaced<set_image> replaced_set_image("_ZN9tesseract11TessBaseAPI8SetImageEP3Pix");

}  // namespace

}  // namespace accelerator

bool ocr_accelerate(char **argv, ocr_report *report) {
    using namespace accelerator;
    const std::string reason = fast::prepare();
    if (!reason.empty()) {
        report("unmodified", reason.c_str());
        return false;
    }
    command.arguments = argv;
    command.report = report;
    replaced_initialise.keep();
    replaced_read_configuration.keep();
    replaced_process_pages.keep();
    replaced_set_image.keep();
    return true;
}
