package providerhost

import (
	"bytes"
	"debug/buildinfo"
	"debug/elf"
	"encoding/binary"
	"io"
	"runtime/debug"
)

// ReadBuildInfo returns the build information of a Go program. It is empty for any other file.
func ReadBuildInfo(path string) debug.BuildInfo {
	if info, err := buildinfo.ReadFile(path); err == nil {
		return *info
	}
	// patchelf, which conda-forge runs on its packages, can put an empty segment first. debug/buildinfo then looks for every
	// address in that segment and fails, although the section .go.buildinfo is intact. So read the section directly.
	file, err := elf.Open(path)
	if err != nil {
		return debug.BuildInfo{}
	}
	defer file.Close()
	section := file.Section(".go.buildinfo")
	if section == nil {
		return debug.BuildInfo{}
	}
	data, _ := io.ReadAll(io.LimitReader(section.Open(), 1<<20))
	info, err := debug.ParseBuildInfo(moduleInfo(data))
	if err != nil {
		return debug.BuildInfo{}
	}
	return *info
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
