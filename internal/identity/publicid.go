package identity

import (
	"math/big"
	"strings"
)

// The hashicorp/tfe provider accepts some IDs only as HCP Terraform's prefix and 16 digits.
// Objects of those kinds get a stored ID whose other six digits are padding, so that each
// form follows from the other without a lookup (docs/reference/protocol.md#ids).
const (
	publicDigits = 16
	padding      = "000000"
	digits58     = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz" // the provider requires these of a team's ID
)

var publicPrefixes = [...]struct{ stored, public string }{
	{StackID, "ws-"}, {"vset_", "varset-"}, {"pset_", "polset-"}, {TeamID, "team-"}, {TokenID, "at-"},
}

// NewObjectID is like [NewID], but if prefix is in publicPrefixes, it returns a padded ID that has a public form.
func NewObjectID(prefix string, random [16]byte) string {
	for _, p := range publicPrefixes {
		if p.stored == prefix {
			return prefix + encodePublicDigits(random) + padding
		}
	}
	return NewID(prefix, random)
}

func encodePublicDigits(random [16]byte) string {
	number, base, digit := new(big.Int).SetBytes(random[:]), big.NewInt(int64(len(digits58))), new(big.Int)
	text := make([]byte, publicDigits)
	for i := range text {
		number.DivMod(number, base, digit)
		text[i] = digits58[digit.Int64()]
	}
	return string(text)
}

// PublicID returns the ID that the Terraform Cloud API shows for a stored one. IDs without
// padding were issued whole by an earlier release, and clients hold them: they do not change.
func PublicID(id string) string {
	if !strings.HasSuffix(id, padding) {
		return id
	}
	return ShortenID(id)
}

// ShortenID is like [PublicID], but also shortens an ID that has no padding. [StoredID] cannot restore such an ID.
func ShortenID(id string) string {
	for _, p := range publicPrefixes {
		if IsID(p.stored, id) {
			return p.public + id[len(p.stored):][:publicDigits]
		}
	}
	return id
}

// StoredID reverses [PublicID], and returns any other text unchanged.
func StoredID(id string) string {
	for _, p := range publicPrefixes {
		digits, found := strings.CutPrefix(id, p.public)
		if found && len(digits) == publicDigits && !strings.ContainsFunc(digits, notBase62) {
			return p.stored + digits + padding
		}
	}
	return id
}
