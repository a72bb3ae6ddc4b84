package names

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
)

// series are the files of a directory whose names have the same form.
type series struct {
	files []parts
	words string
	// mayHaveGaps states that other files of the series are in other directories, or that a compaction has merged them.
	mayHaveGaps bool
}

var (
	word = lazy.Regexp(`[^-_.+:() ` + idMark + `[:cntrl:]]+`)
	// defaultWords matches the words in the default names of writers, which describe no rows.
	defaultWords = lazy.Regexp(`^(|data|copy|bucket|(compacted )?part( tid| r| m)?( c)?( copy)?|` +
		`run( .+)? part( block)? r)$`)
)

// seriesOf groups some names by their form.
func seriesOf(names []parts) (all []*series) {
	byForm := map[string]*series{}
	for _, p := range names {
		if byForm[p.form] == nil {
			byForm[p.form] = &series{words: strings.Join(word().FindAllString(p.form, -1), " ")}
			all = append(all, byForm[p.form])
		}
		byForm[p.form].files = append(byForm[p.form].files, p)
	}
	// Programs begin with events, and continue with events-1 or events (2).
	counted := map[string]*series{}
	for _, s := range all {
		if p := &s.files[0]; len(p.numbers) == 1 && p.made+p.dates == "" {
			counted[s.words] = s
		}
	}
	return slices.DeleteFunc(all, func(bare *series) bool {
		s := counted[bare.words]
		if s == nil || !bare.isBare() || bare.files[0].dates != "" || slices.Min(s.numbersAt(0)) > 2 {
			return false
		}
		first := bare.files[0]
		first.numbers = []string{strconv.FormatInt(slices.Min(s.numbersAt(0))-1, 10)}
		s.files = append(s.files, first)
		return true
	})
}

// tail returns the form after the last letter. Series of one program have the same, as eu-1 and us-1 do.
func (s *series) tail() string {
	form := s.files[0].form
	return form[len(strings.TrimRightFunc(form, func(r rune) bool { return !unicode.IsLetter(r) })):]
}

// isBare reports whether the series is one file without a counter or an id.
func (s *series) isBare() bool {
	return len(s.files) == 1 && s.files[0].made == "" && len(s.files[0].numbers) == 0
}

// isUnique reports whether no program writes one of the names twice. After a date, 000000000000 only counts the files
// of that day.
func (s *series) isUnique() bool {
	p := &s.files[0]
	return strings.Contains(p.form, idMark) || p.has(ofMoment) || (p.has(ofLong) && (p.dates == "" || p.made[0] != '0'))
}

func (s *series) hasDefaultWords() bool { return defaultWords().MatchString(s.words) }

// isAnonymous reports whether the names say nothing about their rows, if they are made.
func (s *series) isAnonymous() bool { return s.hasDefaultWords() && s.sharedDates() == "" }

// sharedDates returns the dates of the files if all have the same, and nothing else makes their names unique.
func (s *series) sharedDates() string {
	if s.isUnique() || s.differ(func(p *parts) string { return p.dates }) {
		return ""
	}
	return s.files[0].dates
}

// label returns what all names of the series say about their rows.
func (s *series) label() string {
	label := s.words + " " + s.sharedDates()
	for at, n := range s.files[0].numbers {
		if !s.differAt(at) {
			label += " " + n
		}
	}
	return label
}

func (s *series) differ(part func(*parts) string) bool {
	return slices.ContainsFunc(s.files, func(p parts) bool { return part(&p) != part(&s.files[0]) })
}

func (s *series) differAt(at int) bool {
	return s.differ(func(p *parts) string { return p.numbers[at] })
}

// isMade reports whether a program has made all that differs within the series.
func (s *series) isMade() bool {
	if p := &s.files[0]; len(s.files) == 1 && !s.isUnique() {
		isFirst := (s.words == "" || deliveries().MatchString(s.words)) && len(p.numbers) == 1 && s.numbersAt(0)[0] <= 1
		counts := isFirst || (s.mayHaveGaps && len(p.numbers) > 0)
		return p.dates == "" && (counts || (p.has(ofCounter) && (s.hasDefaultWords() || Subset(p.name) != "")))
	}
	return s.counts() && !s.needDates()
}

// lacksNumbers reports whether further files could show that the numbers of the series count.
func (s *series) lacksNumbers() bool { return len(s.files[0].numbers) > 0 && !s.isMade() }

// counts reports whether all numbers that differ within the series are counters or ranges.
func (s *series) counts() bool {
	for at := 0; at < len(s.files[0].numbers); at++ {
		switch {
		case !s.differAt(at):
		case at+1 < len(s.files[0].numbers) && areRanges(s.numbersAt(at), s.numbersAt(at+1)):
			at++
		case !s.mayHaveGaps && !s.count(s.numbersAt(at)), !s.isUnique() && areYears(s.numbersAt(at)):
			return false
		}
	}
	return true
}

// needDates reports whether nothing but their dates tells some of the files apart.
func (s *series) needDates() bool {
	dates := map[string]string{}
	for _, p := range s.files {
		rest := p.made + strings.Join(p.numbers, " ")
		if other, seen := dates[rest]; seen && other != p.dates {
			return true
		}
		dates[rest] = p.dates
	}
	return false
}

// numbersAt returns one of the numbers of each file. One that is too large becomes the largest.
func (s *series) numbersAt(at int) []int64 {
	return lists.Of(s.files, func(p parts) int64 {
		n, _ := strconv.ParseInt(p.numbers[at], 10, 63)
		return n
	})
}

// longSeries is the number of files from which a few may be missing, such as those of batches without rows.
const longSeries = 8

// count reports whether some numbers count without a gap, with few gaps in a long series, or as offsets.
func (s *series) count(numbers []int64) bool {
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))
	n := int64(len(numbers))
	missing, gaps := numbers[n-1]-numbers[0]+1-n, int64(0)
	for i := 1; i < len(numbers); i++ {
		gaps += min(numbers[i]-numbers[i-1]-1, 1)
	}
	areFew := missing <= n/5 || (gaps <= n/10 && missing <= n)
	return n > 1 && (missing == 0 || (n >= longSeries && areFew) || s.areOffsets(numbers))
}

// areOffsets reports whether some ascending numbers are the first rows of equal chunks, as in chunk_0 and chunk_50000.
// Values such as 10, 20 and 30 have equal steps, too. So offsets need two of three further signs: they begin with the
// first row, their step is large, or their word names a chunk.
func (s *series) areOffsets(numbers []int64) bool {
	first, step := numbers[0], numbers[1]-numbers[0]
	for i := 2; i < len(numbers); i++ {
		if numbers[i]-numbers[i-1] != step {
			return false
		}
	}
	word := s.words[strings.LastIndexByte(s.words, ' ')+1:]
	namesChunk := word == "data" || deliveries().MatchString(word)
	if len(numbers) == 2 { // any two numbers have equal steps
		return step%1000 == 0 && (first == 0 || (first == step && namesChunk))
	}
	begins, isLarge := first <= 1, step >= 100
	return (begins && isLarge) || (namesChunk && (begins || isLarge))
}

// areYears finds the years of historical and projected series, which are too far away for a date.
func areYears(numbers []int64) bool {
	return slices.Min(numbers) >= 1750 && slices.Max(numbers) <= 2100
}

// areRanges reports whether each range begins where another one ends, with few exceptions in a long series.
func areRanges(from, to []int64) bool {
	order := lists.Indexes(len(from))
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(from[a], from[b]) })
	gaps := 0
	for k, i := range order {
		if to[i] < from[i] {
			return false
		}
		if k == 0 {
			continue
		}
		if step := from[i] - to[order[k-1]]; step < 0 {
			return false
		} else if step > 1 {
			gaps++
		}
	}
	return gaps <= len(order)/longSeries
}
