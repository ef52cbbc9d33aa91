package tfconfig

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// LockFileName is the name of the dependency lock file of both tools.
const LockFileName = ".terraform.lock.hcl"

// A LockFile is the content of a dependency lock file.
type LockFile struct {
	Providers []LockedProvider // in the order of the file
	// Partial means that Providers omits some of the file, such as an unknown argument or a checksum that is not a plain string.
	Partial bool
}

// A LockedProvider is one provider block of a dependency lock file.
type LockedProvider struct {
	Address string   // such as registry.opentofu.org/hashicorp/aws
	Version string   // "" if the block has no version
	Hashes  []string // checksums with their schemes, such as h1: or zh:
	Text    string   // the source of the block, up to its closing brace

	block *hclsyntax.Block
}

// SelectsSame reports whether two entries of a provider accept the same packages.
func (p LockedProvider) SelectsSame(other LockedProvider) bool {
	return p.Version == other.Version && slices.Equal(p.Hashes, other.Hashes)
}

// ParseLock parses a dependency lock file. It does not validate addresses, versions or checksums.
// After a syntax error, it returns both the error and the providers that the parser could recover.
func ParseLock(text []byte) (lock LockFile, err error) {
	parsed, diags := Parse(text, LockFileName)
	if diags.HasErrors() {
		err = diags
	}
	body, ok := parsed.(*hclsyntax.Body)
	if !ok {
		return lock, err
	}

	lock.Partial = len(body.Attributes) > 0
	for _, block := range body.Blocks {
		if block.Type != "provider" || len(block.Labels) != 1 {
			lock.Partial = true
			continue
		}
		provider, complete := readLockedProvider(block, text)
		lock.Providers = append(lock.Providers, provider)
		lock.Partial = lock.Partial || !complete
	}
	return lock, err
}

// readLockedProvider reads a provider block. complete is false if the block has content that the tools never write.
func readLockedProvider(block *hclsyntax.Block, text []byte) (p LockedProvider, complete bool) {
	p = LockedProvider{Address: block.Labels[0], Text: string(block.Range().SliceBytes(text)), block: block}
	complete = len(block.Body.Blocks) == 0
	for name, attribute := range block.Body.Attributes {
		understood := false
		switch name {
		case "version":
			p.Version, understood = LiteralString(attribute.Expr)
		case "constraints":
			_, understood = LiteralString(attribute.Expr)
		case "hashes":
			p.Hashes, understood = literalStrings(attribute.Expr)
		}
		complete = complete && understood
	}
	return p, complete
}

// literalStrings returns the plain strings in a list. complete is false if the expression is not a list of only plain strings.
func literalStrings(list hcl.Expression) (texts []string, complete bool) {
	items, diags := hcl.ExprList(list)
	for _, item := range items {
		if text, isLiteral := LiteralString(item); isLiteral {
			texts = append(texts, text)
		}
	}
	return texts, !diags.HasErrors() && len(texts) == len(items)
}

// SetChecksums returns the text of a lock file with other checksums for one provider, formatted as the tools format them.
// It changes nothing if the file is invalid, lacks the provider, or has the provider's whole block on one line.
func SetChecksums(text []byte, address string, checksums []string) []byte {
	lock, err := ParseLock(text)
	if err != nil {
		return text
	}
	list := []byte("hashes = [\n")
	for _, checksum := range checksums {
		list = fmt.Appendf(list, "    %q,\n", checksum)
	}
	list = append(list, "  ]"...)

	for _, provider := range lock.Providers {
		block := provider.block
		if provider.Address != address || block.OpenBraceRange.Start.Line == block.CloseBraceRange.Start.Line {
			continue
		}
		if old := block.Body.Attributes["hashes"]; old != nil {
			return slices.Concat(text[:old.SrcRange.Start.Byte], list, text[old.SrcRange.End.Byte:])
		}
		end := block.CloseBraceRange.Start.Byte
		return slices.Concat(text[:end], []byte("  "), list, []byte("\n"), text[end:])
	}
	return text
}
