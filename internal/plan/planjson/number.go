package planjson

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// maxPlain is the maximum number of digits written without an exponent. It exceeds the 309 that
	// a float64 needs, and limits the expansion of large exponents.
	maxPlain = 400
	// maxExponent is the largest exponent accepted. Beyond it, policy evaluators disagree or fail,
	// and no infrastructure needs such a quantity.
	maxExponent = 99_999
)

// Number returns the canonical form of a JSON number in a plan: 1.0, 1e0 and 1 are all 1, and -0 is
// 0. It is exact, so equal texts are equal numbers and different texts are different ones. A number
// of more than 400 digits has an exponent: 1e99999. It returns an error if text is not a JSON
// number or is beyond 1e99999 in either direction.
func Number(text string) (json.Number, error) {
	if isPlainInteger(text) {
		return json.Number(text), nil
	}
	if v := jsontext.Value(text); v.Kind() != '0' || !v.IsValid() || strings.TrimSpace(text) != text {
		return "", problem.New(api.Invalid, "not a JSON number")
	}
	digits, exp, err := significantDigits(strings.TrimPrefix(text, "-"))
	if err != nil {
		return "", err
	}
	if digits == "" {
		return "0", nil
	}
	if strings.HasPrefix(text, "-") {
		return json.Number("-" + formatNumber(digits, exp)), nil
	}
	return json.Number(formatNumber(digits, exp)), nil
}

// Custom parsing of numbers keeps the work linear. A decimal library would do arithmetic on a number with a megabyte of
// digits.

// isPlainInteger is the fast path for integers already in canonical form, which are nearly all
// numbers in a plan.
func isPlainInteger(text string) bool {
	digits := strings.TrimPrefix(text, "-")
	if digits == "" || len(digits) > maxPlain || digits[0] == '0' && text != "0" {
		return false
	}
	for i := range len(digits) {
		if digits[i] < '0' || digits[i] > '9' {
			return false
		}
	}
	return true
}

// significantDigits splits an unsigned number into digits times ten to the power of exp, and digits
// neither begins nor ends with 0 ("" for zero).
func significantDigits(text string) (digits string, exp int, err error) {
	mantissa, exponent := text, ""
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		mantissa, exponent = text[:i], strings.TrimPrefix(text[i+1:], "+")
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits = strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return "", 0, nil
	}
	if exponent != "" {
		exp, err = strconv.Atoi(exponent)
	}
	exp -= len(fraction)
	trimmed := strings.TrimRight(digits, "0")
	exp += len(digits) - len(trimmed)
	if first := len(trimmed) + exp - 1; err != nil || first > maxExponent || first < -maxExponent {
		return "", 0, problem.New(api.Invalid, "a number beyond 1e%d", maxExponent)
	}
	return trimmed, exp, nil
}

func formatNumber(digits string, exp int) string {
	point := len(digits) + exp // how many digits stand before the decimal point
	switch {
	case point > maxPlain || -exp > maxPlain:
		return withPoint(digits) + "e" + strconv.Itoa(point-1)
	case exp >= 0:
		return digits + strings.Repeat("0", exp)
	case point > 0:
		return digits[:point] + "." + digits[point:]
	default:
		return "0." + strings.Repeat("0", -point) + digits
	}
}

// Spellings lists the ways in which tools and evaluators of policies write n,
// itself first: exactly or as the nearest float, with an exponent or without.
func Spellings(n json.Number) []string {
	texts := []string{string(n)}
	d, ok := decimalOf(n)
	if !ok || d.sign == 0 {
		return texts
	}
	unsigned := []string{withPoint(d.digits) + "e" + strconv.Itoa(d.point-1)}
	// Skip the float forms of a number outside the range of float64, for which f is 0 or infinite.
	if f, err := n.Float64(); err == nil && f != 0 {
		unsigned = append(unsigned, strconv.FormatFloat(math.Abs(f), 'e', -1, 64))
		texts = append(texts, strconv.FormatFloat(f, 'f', -1, 64))
	}
	for _, text := range unsigned {
		mantissa, exponent, _ := strings.Cut(text, "e")
		power, _ := strconv.Atoi(exponent)
		for _, format := range []string{"%se%d", "%sE%d", "%se%+d", "%sE%+d", "%se%+03d", "%sE%+03d"} {
			text := fmt.Sprintf(format, mantissa, power)
			if d.sign < 0 {
				text = "-" + text
			}
			texts = append(texts, text)
		}
	}
	slices.Sort(texts[1:])
	return slices.Compact(texts)
}

// withPoint inserts a decimal point after the first digit.
func withPoint(digits string) string {
	if len(digits) == 1 {
		return digits
	}
	return digits[:1] + "." + digits[1:]
}
