package review

// alignMax bounds the table of [align]. Longer lists are paired by position.
const alignMax = 1 << 20

// A match pairs indices of two lists; -1 means no counterpart.
type match struct{ old, next int }

// align pairs a longest common subsequence, and the elements between by position.
func align(old, next []string) (out []match) {
	n, m := len(old), len(next)
	if n*m > alignMax {
		return zip(nil, 0, n, 0, m)
	}
	common := make([]int32, (n+1)*(m+1)) // the subsequence's length for old[i:] and next[j:]
	cell := func(i, j int) int { return i*(m+1) + j }
	for i := n - 1; i >= 0; i-- {
		for j := m - 1; j >= 0; j-- {
			if old[i] == next[j] {
				common[cell(i, j)] = common[cell(i+1, j+1)] + 1
			} else {
				common[cell(i, j)] = max(common[cell(i+1, j)], common[cell(i, j+1)])
			}
		}
	}
	var gap match // start of the unpaired elements
	for i, j := 0, 0; i < n && j < m; {
		switch {
		case old[i] == next[j]:
			out = append(zip(out, gap.old, i, gap.next, j), match{i, j})
			i, j = i+1, j+1
			gap = match{i, j}
		case common[cell(i+1, j)] >= common[cell(i, j+1)]:
			i++
		default:
			j++
		}
	}
	return zip(out, gap.old, n, gap.next, m)
}

// zip appends the ranges [i, n) and [j, m), paired by position.
func zip(out []match, i, n, j, m int) []match {
	for ; i < n && j < m; i, j = i+1, j+1 {
		out = append(out, match{i, j})
	}
	for ; i < n; i++ {
		out = append(out, match{i, -1})
	}
	for ; j < m; j++ {
		out = append(out, match{-1, j})
	}
	return out
}
