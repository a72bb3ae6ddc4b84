package charset

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// windowBytes is how much text decides whether it is UTF-8, from about its first byte beyond ASCII.
const windowBytes = 64 << 10

// FindDeclared is Find for a text whose sender may have declared an encoding. Many servers declare one for all their
// files, so it applies only if the text is not Unicode. rest follows head, and is read as long as that is undecided.
func FindDeclared(declared string, head []byte, whole bool, rest io.Reader) (Found, error) {
	cs, _ := New(declared) // an unknown name states nothing
	if cs == nil {
		return Find(head, whole), nil
	}
	name := findUnicode(head, whole)
	if name == UTF8 && !whole && ASCII(trimRune(head)) {
		window, err := afterASCII(io.MultiReader(bytes.NewReader(head), rest))
		if err != nil && !errors.Is(err, io.EOF) {
			return Found{}, err
		}
		if !isUTF8(window, err != nil) {
			name = ""
		}
	}
	if name == "" {
		name = cs.Name()
	}
	return Found{Name: name}, nil
}

// afterASCII returns the window in which a text stops being ASCII. The error is io.EOF if the text ends there.
func afterASCII(text io.Reader) ([]byte, error) {
	r := bufio.NewReaderSize(text, 2*windowBytes)
	for {
		window, err := r.Peek(2 * windowBytes)
		if err != nil || !ASCII(window[:windowBytes]) {
			return window, err
		}
		_, _ = r.Discard(windowBytes) // they are in the buffer
	}
}
