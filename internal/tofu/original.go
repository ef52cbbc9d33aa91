package tofu

import (
	"bytes"
	"debug/buildinfo"
	"debug/elf"
	"encoding/binary"
	"io"
	"runtime/debug"
)

// isOriginal reports whether the program is the tool itself, and not a wrapper or a shim.
func (t Tool) isOriginal() bool {
	name := mainPackage(t.Path)
	return name == "github.com/opentofu/opentofu/cmd/tofu" || name == "github.com/hashicorp/terraform"
}

// mainPackage returns the import path that a Go program was built from, or "".
func mainPackage(path string) string {
	if info, err := buildinfo.ReadFile(path); err == nil {
		return info.Path
	}
	// patchelf, which conda-forge runs on its packages, can put an empty segment first. debug/buildinfo then looks for every
	// address in that segment and fails, although the section .go.buildinfo is intact. So read the section directly.
	file, err := elf.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	section := file.Section(".go.buildinfo")
	if section == nil {
		return ""
	}
	data, _ := io.ReadAll(io.LimitReader(section.Open(), 1<<20))
	info, err := debug.ParseBuildInfo(moduleInfo(data))
	if err != nil {
		return ""
	}
	return info.Path
}

// moduleInfo returns the module information in a .go.buildinfo section of Go 1.18 or later, or "". The section has a
// header and two strings with length prefixes: the Go version, and the module information between two markers.
func moduleInfo(section []byte) string {
	const magic, headerSize, inlineFlag, markerSize = "\xff Go buildinf:", 32, 2, 16
	if len(section) < headerSize || !bytes.HasPrefix(section, []byte(magic)) || section[len(magic)+1]&inlineFlag == 0 {
		return ""
	}
	var text []byte
	rest := section[headerSize:]
	for range 2 {
		length, n := binary.Uvarint(rest)
		if n <= 0 || length > uint64(len(rest)-n) {
			return ""
		}
		text, rest = rest[n:][:length], rest[n:][length:]
	}
	if len(text) < 2*markerSize {
		return ""
	}
	return string(text[markerSize : len(text)-markerSize])
}
