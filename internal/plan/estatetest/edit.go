package estatetest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An Edit changes a copy of the estate in dir.
type Edit func(dir string) error

// Apply makes edits in dir.
func Apply(t testing.TB, dir string, edits ...Edit) {
	t.Helper()
	for _, edit := range edits {
		if err := edit(dir); err != nil {
			t.Fatal(err)
		}
	}
}

// Replace replaces the first occurrence of a text, which the file must contain.
func Replace(file, before, after string) Edit {
	return func(dir string) error {
		path := filepath.Join(dir, file)
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !strings.Contains(string(content), before) {
			return fmt.Errorf("%s does not contain %q", file, before)
		}
		return writeFile(path, strings.Replace(string(content), before, after, 1))
	}
}

// InsertAfter adds a line after the first occurrence of a text that ends a line.
func InsertAfter(file, text, line string) Edit {
	return Replace(file, text+"\n", text+"\n"+line+"\n")
}

// Append adds lines to a file, and creates it if necessary.
func Append(file, lines string) Edit {
	return func(dir string) error {
		path := filepath.Join(dir, file)
		content, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return writeFile(path, string(content)+lines+"\n")
	}
}

// Remove removes a file or a directory, if it exists.
func Remove(file string) Edit {
	return func(dir string) error { return os.RemoveAll(filepath.Join(dir, file)) }
}

// CallModule writes the file STACK/LABEL.tf, in which a module of the estate creates the object shop-ENVIRONMENT-LABEL.
func CallModule(stack, module, label string, arguments ...string) Edit {
	lines := []string{
		fmt.Sprintf(`source = "../../../modules/%s"`, module),
		fmt.Sprintf(`name = "${local.name}-%s"`, label),
		"tags = local.tags",
	}
	body := strings.Join(append(lines, arguments...), "\n  ")
	return Append(stack+"/"+label+".tf", fmt.Sprintf("module %q {\n  %s\n}", label, body))
}

// AddDefaultTag adds a tag to the provider of a stack.
func AddDefaultTag(stack, key, value string) Edit {
	return InsertAfter(stack+"/base.tf", `Owner = "platform"`, fmt.Sprintf("      %s = %q", key, value))
}

func writeFile(path, content string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(content), 0o644)
}
