package redact

// A tree finds every occurrence of many strings in one pass over a stream (Aho and Corasick, 1975). Existing libraries
// either need the whole input at once, or do not report how many bytes may still become a match, which streaming requires.
type tree struct {
	nodes []node       // the first node is the root
	rows  [][256]int32 // lookup tables from an input byte to the next node, for the root and for nodes with many children
}

// A node of the search tree stands for a prefix of some encoded secret or name.
type node struct {
	child, sibling int32 // the indexes of the first child and of the next sibling; 0 for none
	fail           int32 // the node of the longest proper suffix of this prefix that is in the tree
	depth          int32 // the length of this prefix
	match          int32 // the length of the longest encoded secret that this prefix ends with; 0 for none
	name           int32 // the length of the longest name that this prefix ends with; 0 for none
	row            int32 // the index of the node's table in tree.rows; -1 for none
	letter         byte  // the last byte of this prefix
}

// rowChildrenMin is the number of children from which a node gets a lookup table with an entry for every byte.
const rowChildrenMin = 8

// buildTree builds the search tree for the encoded forms of secrets, and for the names that must stay readable. No
// form or name may be empty.
func buildTree(forms, names []string) tree {
	t := tree{nodes: []node{{row: -1}}}
	for _, form := range forms {
		end := t.insertText(form)
		t.nodes[end].match = int32(len(form))
	}
	for _, name := range names {
		end := t.insertText(name)
		t.nodes[end].name = int32(len(name))
	}
	t.linkFallbacks()
	return t
}

// insertText adds a text and returns its last node.
func (t *tree) insertText(text string) (at int32) {
	for i := range len(text) {
		next := t.childNode(at, text[i])
		if next == 0 {
			next = int32(len(t.nodes))
			t.nodes = append(t.nodes, node{letter: text[i], depth: int32(i + 1), sibling: t.nodes[at].child, row: -1})
			t.nodes[at].child = next
		}
		at = next
	}
	return at
}

// childNode returns the child for a byte, or 0.
func (t *tree) childNode(at int32, letter byte) int32 {
	for c := t.nodes[at].child; c != 0; c = t.nodes[c].sibling {
		if t.nodes[c].letter == letter {
			return c
		}
	}
	return 0
}

// linkFallbacks computes failure links breadth first, because a node's fallback is shallower than the node.
func (t *tree) linkFallbacks() {
	t.buildRow(0)
	for queue := []int32{0}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		for c := t.nodes[at].child; c != 0; c = t.nodes[c].sibling {
			if at != 0 {
				t.nodes[c].fail = t.nextNode(t.nodes[at].fail, t.nodes[c].letter)
			}
			if t.nodes[c].match == 0 {
				t.nodes[c].match = t.nodes[t.nodes[c].fail].match
			}
			if t.nodes[c].name == 0 {
				t.nodes[c].name = t.nodes[t.nodes[c].fail].name
			}
			t.buildRow(c)
			queue = append(queue, c)
		}
	}
}

// buildRow gives a node a lookup table if it is the root or has many children. The node's fallback nodes must
// already have been processed.
func (t *tree) buildRow(at int32) {
	children := 0
	for c := t.nodes[at].child; c != 0; c = t.nodes[c].sibling {
		children++
	}
	if at != 0 && children < rowChildrenMin {
		return
	}
	var row [256]int32
	for letter := range row {
		next := t.childNode(at, byte(letter))
		if next == 0 && at != 0 {
			next = t.nextNode(t.nodes[at].fail, byte(letter))
		}
		row[letter] = next
	}
	t.nodes[at].row = int32(len(t.rows))
	t.rows = append(t.rows, row)
}

// nextNode returns the node that the search reaches when it reads one more byte at the node at. Over a whole text, its loop
// runs at most twice per byte.
func (t *tree) nextNode(at int32, letter byte) int32 {
	for {
		n := &t.nodes[at]
		if n.row >= 0 {
			return t.rows[n.row][letter]
		}
		if next := t.childNode(at, letter); next != 0 {
			return next
		}
		at = n.fail
	}
}
