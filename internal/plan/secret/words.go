package secret

import (
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// This file finds passwords of any form, and generated words under any name, in the places where a secret can outlive every record of its source.

// SearchWords searches v for values that are named or used as passwords, and for words that a password generator could have
// made. It skips the values that are named like an ID or a digest, and the words for which isSpared is true.
func (g *Guesser) SearchWords(name string, v any, isSpared func(word string) bool) {
	g.searchWords(name, v, isSpared, 0)
}

var digestName = lazy.Regexp(`(?i)sha\d|hash|digest|checksum|md5|etag|public|certificate`)

func (g *Guesser) searchWords(name string, v any, isSpared func(string) bool, depth int) {
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			g.searchWords(labelOf(v, key), e, isSpared, depth)
		}
	case []any:
		for _, e := range v {
			g.searchWords(name, e, isSpared, depth)
		}
	case string:
		if len(v) < guessMin || depth >= nestingMax {
			return
		}
		if g.classifyName(name) == namedCredential && mayBePassword(v) && !isSpared(v) {
			g.add(v)
		}
		if !isMixedCase(v) && !strings.ContainsAny(v, passwordContext) {
			return
		}
		if identifierName().MatchString(snakeCase(name)) || digestName().MatchString(name) || isPublicKey(v) {
			return
		}
		if members, complete := parseMembers(v); complete {
			g.searchWords(name, members, isSpared, depth+1)
		} else if decoded, isText := redact.DecodeBase64(v, documentMax); isText {
			g.searchWords(name, decoded, isSpared, depth+1)
		} else {
			g.addWords(v, isSpared)
		}
	}
}

// passwordContext has the characters of which a command, an assignment or a URL with a password has at least one.
const passwordContext = " =@\""

// mayBePassword reports whether a value under a credential's name is the credential, and not a document or a reference.
func mayBePassword(text string) bool {
	return !strings.ContainsAny(text, "\n{") && !IsCommon(text) && !isReference(text) && !isAddress(text) && !placeholder().MatchString(text)
}

// wordPrefix matches the name or the option before a value, as in password=VALUE or -pVALUE.
var wordPrefix = lazy.Regexp(`^(-{0,2}[A-Za-z_][\w.-]*=|-p)`)

func (g *Guesser) addWords(text string, isSpared func(string) bool) {
	for line := range strings.Lines(publicBlock().ReplaceAllString(text, "")) {
		if hasPublicKey(line) {
			continue
		}
		var words []string
		if strings.ContainsAny(line, passwordContext) {
			words = spelledCredentials(strings.TrimSpace(line))
		}
		for _, field := range strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || r == '"' || r == '\'' }) {
			words = append(words, generatedParts(wordPrefix().ReplaceAllString(field, ""))...)
		}
		for _, word := range words {
			if word = strings.Trim(word, `"'`); !IsCommon(word) && !isSpared(word) {
				g.add(word)
			}
		}
	}
}

// generatedParts returns the passwords in a text without spaces. One with punctuation can only be the whole text.
func generatedParts(field string) (words []string) {
	if strings.HasPrefix(field, "arn:") || digestValue().MatchString(field) {
		return nil
	}
	if passwords := urlCredentials(field); len(passwords) > 0 {
		return passwords
	}
	if isScrambled(field) {
		return []string{field}
	}
	for _, word := range longWord().FindAllString(field, -1) {
		if isMixedCase(word) && looksGenerated(word) {
			words = append(words, word)
		}
	}
	return words
}

// isScrambled reports whether a word changes between upper case, lower case, digits and punctuation at every other
// character or more often. Names, paths and code have longer runs.
func isScrambled(word string) bool {
	if len(word) < generatedMin || !isMixedCase(word) {
		return false
	}
	changes := 0
	for i := 1; i < len(word); i++ {
		if kindOfByte(word[i]) != kindOfByte(word[i-1]) {
			changes++
		}
	}
	return 2*changes >= len(word) && !isSettingValue(word) && !timestamp().MatchString(word)
}

var timestamp = lazy.Regexp(`\d\d:\d\d`)

func kindOfByte(b byte) byte {
	switch {
	case 'a' <= b && b <= 'z':
		return 'a'
	case 'A' <= b && b <= 'Z':
		return 'A'
	case '0' <= b && b <= '9':
		return '0'
	}
	return '.'
}
