package tofu

import (
	"sync/atomic"
	"time"
)

// promptTime is how long a child's prompt on the terminal is assumed to wait for input, because Assize cannot
// see when the prompt ends.
const promptTime = 30 * time.Second

// promptEnd is the Unix time until which a prompt may be on the terminal.
var promptEnd atomic.Int64

// Prompting reports whether a program that the tool started may be asking a question on the terminal. Drawing
// progress on the terminal would erase the question.
func Prompting() bool { return time.Now().Unix() < promptEnd.Load() }
