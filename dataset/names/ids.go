package names

import (
	"strconv"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
)

// idMark stands for a random id. No name contains it.
const idMark = "/"

var (
	// certainID matches UUIDs, the query ids of Trino, ULIDs, and the hexadecimal counter of Polars. It takes a long hash
	// as a whole, because a part of it can look like a ULID.
	certainID = lazy.Regexp(`(?i)` + uuidtext.With(`[-_]`) + `|` + model.QueryID +
		`|[0-9a-f]{27,}|01[0-9a-hjkmnp-tv-z]{24}|^0000\d*[a-f][0-9a-f]*$`)
	token = lazy.Regexp(`[\pL\pN]+`)
	// possibleID matches the tokens that have the characters and the length of a hash.
	possibleID = lazy.Regexp(`^([0-9a-f]{6,}|[0-9A-F]{8,}|[0-9A-Za-z]{16,})$`)
	// mixedHex has letters and digits in turn, unlike the codes that people make, such as ab1234.
	mixedHex = lazy.Regexp(`(?i)^[0-9a-f]*(\d[a-f]+\d|[a-f]\d+[a-f])[0-9a-f]*$`)
	// mixedText is the same for base 32 and base 62.
	mixedText = lazy.Regexp(`^\d*([A-Za-z]+\d+){3,}[A-Za-z]*$`)
	sameCase  = lazy.Regexp(`[A-Z]+|[a-z]+|\d+`)
	// knownCode matches what only looks random: 01feb2026, and the codes of securities, vehicles and companies.
	knownCode = lazy.Regexp(`^((?i:\d{0,4}(feb|dec)\d{0,4})|[A-Z]{2}[0-9A-Z]{9}\d|[0-9A-Z]{17}|[0-9A-Z]{20})$`)
)

// minTextID is the length from which a token that is not hexadecimal can be random.
const minTextID = 16

func looksRandom(text string) bool {
	isMixed := mixedHex().MatchString(text)
	if len(text) >= minTextID { // in base 62 the kind of character changes more often than not, unlike in camel case
		isMixed = isMixed || mixedText().MatchString(text) || 2*len(sameCase().FindAllString(text, -1)) >= len(text)
	}
	return isMixed && !knownCode().MatchString(text)
}

// withoutIDs returns some names with idMark for each random id, and the ids of each name.
//
// One short hash in ten looks like a number or a code. So the tokens at one place of similar names are judged together.
func withoutIDs(names []string) (texts, ids []string) {
	texts, ids = make([]string, len(names)), make([]string, len(names))
	frames, votes := make([]string, len(names)), map[string]int{}
	eachPossible := func(i int, replace func(place, text string) string) string {
		at := 0
		return token().ReplaceAllStringFunc(texts[i], func(text string) string {
			if !possibleID().MatchString(text) {
				return text
			}
			at++
			return replace(frames[i]+idMark+strconv.Itoa(at)+idMark+strconv.Itoa(len(text)), text)
		})
	}
	for i, name := range names {
		texts[i] = certainID().ReplaceAllStringFunc(name, func(id string) string {
			ids[i] += id
			return idMark
		})
		frames[i] = WithoutDigits(eachPossible(i, func(_, _ string) string { return idMark }))
		eachPossible(i, func(place, text string) string {
			if votes[place]--; looksRandom(text) { // a third of the tokens suffices
				votes[place] += 3
			}
			return text
		})
	}
	for i := range names {
		texts[i] = eachPossible(i, func(place, text string) string {
			if votes[place] < 0 {
				return text
			}
			ids[i] += text
			return idMark
		})
	}
	return texts, ids
}
