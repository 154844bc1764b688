#pragma once
// The files of page/, which CMake embeds in the program.

namespace decree::rpc {

extern const char* const kPageHtml;
extern const char* const kPageCss;
extern const char* const kPageScript;
extern const char* const kPageIcon;

}  // namespace decree::rpc
