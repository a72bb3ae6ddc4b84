// Package release checks the files that `make release` has written to dist/release.
package release
