package input

import "io"

// IsEnd reports whether an error is the end of the rows. An error that only wraps io.EOF is a failure, such as that of
// a request whose connection was closed.
func IsEnd(err error) bool { return err == io.EOF } //nolint:errorlint // see above
