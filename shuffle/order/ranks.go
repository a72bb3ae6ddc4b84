package order

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/sluice-engine/sluice/columns/kernel"
)

// If keys begin with a text that repeats, a radix sort reads that text again for each row, in random order, only to
// find that it is equal to its neighbours. A hash table finds the equal texts while it reads the keys in the order of
// their memory. Then only one row of each text is sorted, and the others follow it.
//
// The *lead* of a key is its beginning up to the end of that text. No lead is a prefix of another one unless it is a
// whole key. So keys with different leads have the order of their leads, whichever columns they really consist of.

const (
	// minRankedRows is the least number of rows that are worth a sample.
	minRankedRows = 8 << 10
	// maxSampledRows has dozens of repeated leads, even if there are 100,000 different ones.
	maxSampledRows = 4 << 10
	// leadUses is how many rows must have a lead on average. A lead takes about 80 bytes, so it also limits the memory.
	leadUses = 8
	// leadsForWord is the size of a hash table whose look-ups cost as much as one further word in the radix sort.
	leadsForWord = 32 << 10
	// rankedStripeRows is the least size of a stripe. Each stripe finds the same leads again.
	rankedStripeRows = 128 << 10
)

// leadSeed differs between processes. It determines the slots of leads, but not the order of rows.
var leadSeed = maphash.MakeSeed()

// lead describes the rows of a stripe that have the same lead.
type lead struct {
	at, len uint32 // in leads.texts
	rows    uint32 // their number; later, the position of the next one
}

// leads numbers the different leads of some rows, in the order of their first use.
type leads struct {
	keys  *Keys
	all   []lead
	texts []byte // copies, which take fewer lines of the cache than the keys do
	// slots is a hash table with open addressing. A slot has half of a hash, followed by the number of the lead + 1.
	slots []uint64
	// touched prevents the compiler from removing the reads of fetch.
	touched byte
}

// length returns the length of the lead of a key. A terminator has two bytes.
func (l *leads) length(key []byte) int {
	if key[0] != value {
		return 1
	}
	if at := bytes.IndexByte(key, l.keys.terminator); at >= 0 {
		return min(at+2, len(key))
	}
	return len(key)
}

func (l *leads) text(d *lead) []byte { return l.texts[d.at : d.at+d.len] }

// leadStep is the number of rows that are looked up together.
const leadStep = 64

// add counts at most leadStep rows. It sets the numbers of their leads, and the words that follow these.
func (l *leads) add(rows, numbers []uint32, words []uint64) {
	for 2*(len(l.all)+leadStep) > len(l.slots) {
		l.grow()
	}
	var hashes, lengths [leadStep]uint32
	for i, row := range rows {
		key := l.keys.full(row)
		n := l.length(key)
		hashes[i], lengths[i] = uint32(maphash.Bytes(leadSeed, key[:n])), uint32(n)
		words[i] = wordOf(key[n:])
	}
	if len(l.all) > cachedLeads {
		l.fetch(hashes[:len(rows)], numbers)
	}
	for i, row := range rows {
		numbers[i] = l.count(l.keys.full(row)[:lengths[i]], uint64(hashes[i]))
	}
}

// cachedLeads is the number of leads up to which they are likely to stay in the processor's cache.
const cachedLeads = 2 << 10

// fetch reads the lead in the first slot of each hash. Unlike a look-up, it has no branch that depends on what it
// reads, so the processor waits for all rows together. It overwrites buf.
func (l *leads) fetch(hashes, buf []uint32) {
	for i, hash := range hashes {
		buf[i] = uint32(l.slots[int(hash)&(len(l.slots)-1)])
	}
	sum := l.touched
	for _, number := range buf[:len(hashes)] {
		d := &l.all[max(number, 1)-1]
		sum += l.texts[d.at] + l.texts[d.at+d.len-1]
	}
	l.touched = sum
}

// count counts a row with a lead, and returns the number of that lead.
func (l *leads) count(text []byte, hash uint64) uint32 {
	mask := uint64(len(l.slots) - 1)
	for i := hash & mask; ; i = (i + 1) & mask {
		if l.slots[i] == 0 {
			l.all = append(l.all, lead{at: uint32(len(l.texts)), len: uint32(len(text))})
			l.texts = append(kernel.Grow(l.texts, len(text)), text...)
			l.slots[i] = hash<<32 | uint64(len(l.all))
		}
		number := uint32(l.slots[i]) - 1
		if d := &l.all[number]; l.slots[i]>>32 == hash && bytes.Equal(l.text(d), text) {
			d.rows++
			return number
		}
	}
}

// grow doubles the hash table.
func (l *leads) grow() {
	old := l.slots
	l.slots = make([]uint64, max(2*len(old), 1<<10))
	mask := uint64(len(l.slots) - 1)
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		i := slot >> 32 & mask
		for l.slots[i] != 0 {
			i = (i + 1) & mask
		}
		l.slots[i] = slot
	}
}

// differentLeads estimates how many different leads some rows have, and up to how many their ranks save time.
func (k *Keys) differentLeads(rows []uint32) (different, most int) {
	l := leads{keys: k}
	var some, numbers [leadStep]uint32
	var words [leadStep]uint64
	steps := min(len(rows)/16, maxSampledRows) / leadStep
	for step := range steps {
		for i := range some {
			some[i] = rows[(step*leadStep+i)*len(rows)/(steps*leadStep)]
		}
		l.add(some[:], numbers[:], words[:])
	}
	// The leads that were missed follow from those that occur once and twice (Chao's estimator).
	var once, twice int
	for _, d := range l.all {
		switch d.rows {
		case 1:
			once++
		case 2:
			twice++
		}
	}
	return len(l.all) + once*(once-1)/(2*twice+2), min(cachedLeads+l.furtherWords()*leadsForWord, len(rows)/leadUses)
}

// furtherWords returns how many words of an average lead the radix sort would read in random order. It gets the first
// one after their common prefix in the order of the memory, and that is all of an id such as user123456.
func (l *leads) furtherWords() int {
	common := l.text(&l.all[0])
	for i := range l.all {
		common = common[:commonPrefix(common, l.text(&l.all[i]))]
	}
	return max(len(l.texts)/len(l.all)-len(common)-1, 0) / 8
}

// sortRanked sorts all rows by the ranks of their leads, and then by the rest of their keys. It returns false, and
// leaves the rows unchanged, if the leads do not repeat enough.
func (s *Sorter) sortRanked() bool {
	all := group{to: len(s.rows)}
	if len(s.keys.ends) == 0 || all.len() < minRankedRows {
		return false
	}
	different, most := s.keys.differentLeads(s.rows)
	if different < 2 || different > most {
		return false
	}
	stripes := []group{all}
	if s.shares(all) {
		threads := min(s.crew.Threads(), all.len()/stripeRows)
		stripes = all.divided(min(max(all.len()/max(rankedStripeRows, 2*leadUses*different), 1), threads))
		if 8*len(stripes) < threads { // the radix sort ends sooner, because it keeps the other threads busy
			return false
		}
	}
	found := make([]*leads, len(stripes))
	s.each(stripes, func(i int, g group) { found[i] = s.findLeads(g) })
	if slices.Contains(found, nil) {
		return false
	}
	groups := s.placeLeads(found)
	s.each(stripes, func(i int, g group) { s.moveWords(g, found[i].all) })
	s.each(stripes, func(_ int, g group) {
		for i, to := range s.movedRows[g.from:g.to] {
			s.rows[to] = uint32(s.words[g.from+i])
		}
	})
	s.words, s.movedWords = s.movedWords, s.words
	s.sortGroups(groups)
	return true
}

// findLeads sets the word after the lead of each row of a stripe, and puts the number of that lead into movedRows. It
// returns nil if the leads take too much memory.
func (s *Sorter) findLeads(g group) *leads {
	l := &leads{keys: s.keys}
	size := int(s.keys.offset(s.keys.Len())) / s.keys.Len() * g.len()
	for from := g.from; from < g.to; from += leadStep {
		l.add(s.rows[from:min(from+leadStep, g.to)], s.movedRows[from:g.to], s.words[from:g.to])
		if len(l.all)*leadUses > g.len() || len(l.texts) > size/4 {
			return nil
		}
	}
	l.slots = nil
	return l
}

// placeLeads sorts the leads of all stripes, and gives each the position of its first row. It returns a group for each
// different lead.
func (s *Sorter) placeLeads(found []*leads) (groups []group) {
	var all []*lead
	var texts Keys
	for _, l := range found {
		shift := uint32(len(texts.data))
		texts.data = append(texts.data, l.texts...)
		for i := range l.all {
			d := &l.all[i]
			all = append(all, d)
			texts.number, texts.ends = append(texts.number, head(l.text(d))), append(texts.ends, shift+d.at+d.len)
		}
		l.texts = nil
	}
	var sorter Sorter
	order := texts.Indices(nil)
	sorter.SortWith(s.crew, &texts, order) // equal leads keep the order of their stripes
	at := 0
	for i, repeats := range sorter.Repeats(&texts, order) {
		d := all[order[i]]
		if !repeats {
			groups = append(groups, group{from: at, depth: int(d.len), level: 1})
		}
		d.rows, at = uint32(at), at+int(d.rows)
		groups[len(groups)-1].to = at
	}
	return groups
}

// moveWords copies the words of a stripe to the next positions for their leads. The rows cannot move yet, because all
// buffers are in use. So they replace their words, and movedRows gets their positions.
func (s *Sorter) moveWords(g group, all []lead) {
	words, rows, numbers := s.words[g.from:g.to], s.rows[g.from:g.to], s.movedRows[g.from:g.to]
	for i, number := range numbers {
		to := all[number].rows
		all[number].rows++
		s.movedWords[to] = words[i]
		words[i], numbers[i] = uint64(rows[i]), to
	}
}

// sortGroups sorts adjacent groups that have their words.
func (s *Sorter) sortGroups(groups []group) {
	var units []group // of indices in groups
	from := 0
	for i, g := range groups {
		if g.to-groups[from].from >= stripeRows || i == len(groups)-1 {
			units, from = append(units, group{from: from, to: i + 1}), i+1
		}
	}
	s.each(units, func(_ int, unit group) {
		for _, g := range groups[unit.from:unit.to] {
			s.sortWords(g)
		}
	})
}
