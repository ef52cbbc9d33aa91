package secret

import "math/bits"

// A headFilter is a Bloom filter of the first [headLen] bytes of the secrets. It rules out most positions of a text faster
// than a map does.
type headFilter []uint64

// newHeadFilter has at least 64 bits for each of n heads.
func newHeadFilter(n int) headFilter { return make(headFilter, 1<<bits.Len(uint(n))) }

func (f headFilter) add(text string) {
	word, bit := f.locate(text)
	f[word] |= bit
}

func (f headFilter) mayHave(text string) bool {
	word, bit := f.locate(text)
	return len(f) > 0 && f[word]&bit != 0
}

func (f headFilter) locate(text string) (word int, bit uint64) {
	head := uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24
	hash := head * 0x9e3779b97f4a7c15 // Fibonacci hashing
	return int(hash>>32) & (len(f) - 1), 1 << (hash >> 58)
}
