package repo

import (
	"os"
	"path/filepath"
)

// PathInCheckout returns dir's slash-separated path in its checkout, or "." for the root or outside a
// checkout. Links are resolved, so each directory has one path.
func PathInCheckout(dir string) string {
	abs, err := filepath.Abs(dir)
	if err == nil {
		abs, err = filepath.EvalSymlinks(abs)
	}
	if err != nil {
		return "."
	}
	root := checkoutRoot(abs)
	if root == "" {
		return "."
	}
	rel, _ := filepath.Rel(root, abs) // Rel cannot fail, because both paths are absolute
	return filepath.ToSlash(rel)
}

// checkoutRoot returns the root of the checkout that an absolute directory is in, or "".
func checkoutRoot(abs string) string {
	for root := abs; ; root = filepath.Dir(root) {
		if _, err := os.Lstat(filepath.Join(root, ".git")); err == nil {
			return root
		}
		if root == filepath.Dir(root) {
			return ""
		}
	}
}
