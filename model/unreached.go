package model

import (
	"errors"
	"io/fs"
	"syscall"
)

// Unreached states why an attempt has not reached an input or its output. Such a failure can be one of the executor, so
// a cluster compares it with the answers of other executors. The empty value stands for any other failure, such as
// wrong data.
type Unreached string

// The ways in which an input or an output is not reached.
const (
	// UnreachedRefused is a definite answer: a file, a mount, a right or credentials are missing, or the file is not the
	// one that was planned.
	UnreachedRefused Unreached = "refused"
	// UnreachedOutage is the lack of an answer, or an error of the device. It can end without an action of the user.
	UnreachedOutage Unreached = "outage"
)

// Mark returns an error that has the text and the chain of err, and for which UnreachedBy returns u.
func (u Unreached) Mark(err error) error { return &unreachedError{err, u} }

type unreachedError struct {
	error
	kind Unreached
}

func (e *unreachedError) Unreached() Unreached { return e.kind }
func (e *unreachedError) Unwrap() error        { return e.error }

// UnreachedBy classifies an error. An error in its chain can state the result with the method Unreached. An error of
// the file system is classified by its number, unless own, which may be nil, reports that its path belongs to the
// process.
func UnreachedBy(err error, own func(path string) bool) Unreached {
	var (
		marked interface{ Unreached() Unreached }
		file   *fs.PathError
		number syscall.Errno
	)
	if errors.As(err, &marked) {
		return marked.Unreached()
	}
	if !errors.As(err, &file) || !errors.As(file, &number) || file.Op == "fork/exec" {
		return ""
	}
	if own != nil && own(file.Path) {
		return ""
	}
	switch number {
	case syscall.ENOENT, syscall.ENOTDIR, syscall.ELOOP, syscall.EACCES, syscall.EPERM, syscall.EROFS:
		return UnreachedRefused
	case syscall.EIO, syscall.ESTALE, syscall.ENODEV, syscall.ENXIO, syscall.ETIMEDOUT, syscall.ENOTCONN,
		syscall.ECONNABORTED, syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.ESHUTDOWN, syscall.EHOSTDOWN,
		syscall.EHOSTUNREACH, syscall.ENETDOWN, syscall.ENETUNREACH:
		return UnreachedOutage
	}
	return ""
}
