package transport

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// TokenEnv is the environment variable that holds the tokens if no file is given.
const TokenEnv = "SLUICE_TOKEN"

const (
	// minTokenBytes prevents guessing: 16 random letters are more than 90 bits.
	minTokenBytes = 16
	maxTokenBytes = 4096
	maxTokens     = 1000
	maxTokenFile  = 256 << 10
	maxNameBytes  = 64
)

// tokensEvery is how often a token file is read again.
const tokensEvery = 5 * time.Second

// Tokens are the tokens of a cluster, one in a line. Each has a role, and a name for the log, or neither: then it has
// all roles. The first token with the most rights is sent, all are accepted. So a token is replaced without a restart:
// every process first accepts the new token, then sends it, then refuses the old one. nil means that the cluster has no
// token. The methods may be called concurrently.
//
// A line that begins with '#' is a comment. No error contains a word of a line that can be a token.
type Tokens struct {
	kind tokenKind
	file string // "" if the tokens never change
	fs   vfs.FS
	set  atomic.Pointer[tokenSet]
}

// tokenKind is what a file with tokens is for.
type tokenKind struct {
	flag    string
	name    string // in the log
	roles   bool   // lines may have a role
	bare    bool   // the text is one token, and no file with comments
	private bool   // the user has not given it, so it must stay on this machine
}

var (
	clusterTokens = tokenKind{flag: "--token-file", name: "token file", roles: true}
	gossipKeys    = tokenKind{flag: "--gossip-key-file", name: "gossip key file"}
)

type tokenSet struct {
	raw    []byte
	tokens []granted
	// callers finds a token by its digest, so that the time of the search reveals nothing about the tokens.
	callers map[[sha256.Size]byte]Caller
}

type granted struct {
	token string
	Caller
}

// NewTokens returns tokens with all roles that do not change; without any it returns nil.
func NewTokens(tokens ...string) *Tokens {
	var all []granted
	for _, t := range tokens {
		if t != "" {
			all = append(all, granted{token: t, Caller: Caller{Role: Member}})
		}
	}
	return fixedTokens(all)
}

func fixedTokens(all []granted) *Tokens {
	if len(all) == 0 {
		return nil
	}
	t := &Tokens{kind: clusterTokens}
	t.set.Store(newTokenSet(nil, all))
	return t
}

func newTokenSet(raw []byte, tokens []granted) *tokenSet {
	s := &tokenSet{raw: raw, tokens: tokens, callers: map[[sha256.Size]byte]Caller{}}
	for _, t := range tokens {
		s.callers[sha256.Sum256([]byte(t.token))] = t.Caller
	}
	return s
}

// LoadTokens reads the cluster's tokens from a file, or, when file is "", from SLUICE_TOKEN. White space around a
// token is ignored. Without a token LoadTokens returns nil and no error. A file that every user may read is accepted
// with a warning, because mounted secrets of containers often have that mode.
func LoadTokens(fsys vfs.FS, file string, log *slog.Logger) (*Tokens, error) {
	if file == "" {
		return tokensOfVariable(os.Getenv(TokenEnv))
	}
	return clusterTokens.open(fsys, file, log)
}

// tokensOfVariable returns the tokens in the value of SLUICE_TOKEN: a token, which may begin with '#', or the lines of
// a token file.
func tokensOfVariable(value string) (*Tokens, error) {
	text := strings.TrimSpace(value)
	kind := clusterTokens
	kind.bare = len(strings.Fields(text)) == 1
	tokens, err := kind.parse([]byte(value), TokenEnv)
	if err == nil && text != "" && len(tokens) == 0 { // a server would accept every caller
		err = noTokens(TokenEnv, text)
	}
	return fixedTokens(tokens), err
}

// noTokens returns the error for a text without tokens.
func noTokens(from, text string) error {
	problem := "is empty"
	if strings.TrimSpace(text) != "" {
		problem = "has only comments, which are lines that begin with #"
	}
	return fmt.Errorf("%s %s: write a token into it (openssl rand -hex 32 makes one)", from, problem)
}

// LoadGossipKeys reads the keys for gossip from a file, which is like a token file without roles. It returns nil if
// file is "".
func LoadGossipKeys(fsys vfs.FS, file string, log *slog.Logger) (*Tokens, error) {
	if file == "" {
		return nil, nil
	}
	return gossipKeys.open(fsys, file, log)
}

// likeToken matches what random bytes look like in hexadecimal digits or base64, and names of files seldom do.
var likeToken = regexp.MustCompile(`^([0-9A-Za-z]{24,}|[0-9A-Za-z+/_-]{22,}==?)$`)

func (k tokenKind) open(fsys vfs.FS, file string, log *slog.Logger) (*Tokens, error) {
	st, err := fsys.Stat(file)
	if err != nil && likeToken.MatchString(file) {
		return nil, fmt.Errorf("%s names no file, and its value looks like a token: write it into a file, and give the "+
			"path of that file", k.flag)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", k.flag, err)
	}
	if certs.IsExposed(fsys, file, st) {
		log.Warn("every user of this machine can read the token", "file", file, "mode", st.Mode().Perm().String())
	}
	t := &Tokens{kind: k, file: file, fs: fsys}
	_, err = t.load()
	return t, err
}

// load reads the file and reports whether the tokens have changed. After an error the old tokens remain valid.
func (t *Tokens) load() (changed bool, err error) {
	raw, err := vfs.ReadFile(t.fs, t.file, maxTokenFile)
	if err != nil {
		return false, fmt.Errorf("%s: %w", t.kind.flag, err)
	}
	old := t.set.Load()
	if old != nil && bytes.Equal(raw, old.raw) {
		return false, nil
	}
	tokens, err := t.kind.parse(raw, t.source())
	if err == nil && len(tokens) == 0 {
		err = noTokens(t.source(), string(raw))
	}
	if err == nil && old != nil && old.strongest().Role == Member && newTokenSet(nil, tokens).strongest().Role < Member {
		err = t.noMember()
	}
	if err != nil {
		return false, err
	}
	t.set.Store(newTokenSet(raw, tokens))
	return old == nil || !slices.Equal(old.tokens, tokens), nil
}

// noMember is the error for a file whose tokens are all those of clients.
func (t *Tokens) noMember() error {
	return fmt.Errorf("%s: no token has the role member, which the processes of a cluster need: "+
		"add a line with only a token", t.source())
}

// source returns where the tokens come from, for messages.
func (t *Tokens) source() string {
	if t.file == "" {
		return TokenEnv
	}
	return t.kind.flag + " " + t.file
}

// CheckMember returns an error if there are tokens and none of them has the role of the cluster's processes.
func (t *Tokens) CheckMember() error {
	if t != nil && t.set.Load().strongest().Role < Member {
		return t.noMember()
	}
	return nil
}

// byteOrderMark is written at the beginning of a file by some editors.
const byteOrderMark = "\ufeff"

// parse returns the tokens in a text, which has one token in each line. from is the name of the text.
func (k tokenKind) parse(raw []byte, from string) ([]granted, error) {
	var tokens []granted
	lines := map[string]int{} // by token
	n := 0
	for line := range strings.Lines(strings.TrimPrefix(string(raw), byteOrderMark)) {
		n++
		fields := strings.Fields(line)
		if len(fields) == 0 || (!k.bare && strings.HasPrefix(fields[0], "#")) {
			continue
		}
		t, err := k.parseLine(fields)
		if err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", from, n, err)
		}
		if first := lines[t.token]; first > 0 && t.Caller != tokens[first-1].Caller {
			return nil, fmt.Errorf("%s, line %d: another line has this token with another role or name: make a token for "+
				"each (openssl rand -hex 32 makes one)", from, n)
		}
		tokens = append(tokens, t)
		lines[t.token] = len(tokens)
	}
	if len(tokens) > maxTokens {
		return nil, fmt.Errorf("%s contains %d tokens: at most %d are allowed", from, len(tokens), maxTokens)
	}
	return tokens, nil
}

// parseLine returns the token in a line, which is TOKEN or TOKEN ROLE NAME.
func (k tokenKind) parseLine(fields []string) (t granted, err error) {
	t = granted{token: fields[0], Caller: Caller{Role: Member}}
	switch {
	case len(fields) > 1 && !k.roles:
		return t, errors.New("want one key, and no space")
	case len(fields) != 1 && len(fields) != 3:
		return t, errors.New("want TOKEN, or TOKEN ROLE NAME")
	case len(fields) == 3:
		if t.Role, err = parseRole(fields[1]); err != nil {
			return t, err
		}
		t.Name = fields[2]
		if len(t.Name) > maxNameBytes {
			return t, fmt.Errorf("the name has %d bytes: at most %d are allowed", len(t.Name), maxNameBytes)
		}
	}
	return t, checkToken(t.token)
}

// checkToken refuses tokens that can be guessed, or that an HTTP header cannot carry.
func checkToken(token string) error {
	if len(token) < minTokenBytes {
		return fmt.Errorf("the token has %d characters: at least %d are needed (openssl rand -hex 32 makes one)",
			len(token), minTokenBytes)
	}
	if len(token) > maxTokenBytes {
		return fmt.Errorf("the token has %d characters: at most %d are allowed", len(token), maxTokenBytes)
	}
	for _, c := range []byte(token) {
		if c <= ' ' || c > '~' {
			return errors.New("the token contains a character that is not printable ASCII")
		}
	}
	return nil
}

// Follow reads the token file every few seconds until ctx is cancelled, and calls changed after each change. If the
// file cannot be read or is invalid, the old tokens remain valid.
func (t *Tokens) Follow(ctx context.Context, log *slog.Logger, changed func()) {
	if t == nil || t.file == "" {
		return
	}
	again := time.NewTicker(tokensEvery)
	defer again.Stop()
	var last string
	for {
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
		fresh, err := t.load()
		switch {
		case err != nil && err.Error() != last:
			last = err.Error()
			log.Warn("cannot use the changed "+t.kind.name+": the old tokens remain valid", "error", err)
		case err == nil:
			last = ""
		}
		if fresh {
			log.Info("the "+t.kind.name+" has changed", "tokens", len(t.set.Load().tokens))
			changed()
		}
	}
}

// strongest returns the first token with the most rights.
func (s *tokenSet) strongest() granted {
	return slices.MaxFunc(s.tokens, func(a, b granted) int { return cmp.Compare(a.Role, b.Role) })
}

// First is the token that is sent; "" if there is none.
func (t *Tokens) First() string {
	if t == nil {
		return ""
	}
	return t.set.Load().strongest().token
}

// Members returns the tokens with the role of the cluster's processes, the one that is sent first.
func (t *Tokens) Members() (tokens []string) {
	if t == nil {
		return nil
	}
	for _, g := range t.set.Load().tokens {
		if g.Role == Member {
			tokens = append(tokens, g.token)
		}
	}
	return tokens
}

// has reports whether a word is one of the tokens.
func (t *Tokens) has(word string) bool {
	if t == nil || len(word) < minTokenBytes {
		return false
	}
	_, ok := t.find(word)
	return ok
}

// find returns whose token it is.
func (t *Tokens) find(token string) (Caller, bool) {
	c, ok := t.set.Load().callers[sha256.Sum256([]byte(token))]
	return c, ok
}
