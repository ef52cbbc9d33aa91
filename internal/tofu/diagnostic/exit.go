package diagnostic

import (
	"fmt"
	"strings"
)

// DescribeExit returns the error of a program that has ended with a failing exit code.
func DescribeExit(program string, code int) string {
	return fmt.Sprintf("%s ended with exit code %d", program, code)
}

// IsPlainFailure reports whether an error ends with [DescribeExit] for the code that accompanies every error
// diagnostic, and so adds nothing to them. Releases store only the error's text, so use the result only for display.
func IsPlainFailure(text string) bool { return strings.HasSuffix(text, DescribeExit("", 1)) }
