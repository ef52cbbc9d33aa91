package problem

import "strings"

// plainWord holds the characters that need no shell quoting.
const plainWord = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:=-"

// ShellWord quotes text, if necessary, as one word of a command that a message suggests.
func ShellWord(text string) string {
	if text != "" && strings.Trim(text, plainWord) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
