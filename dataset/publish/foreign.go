package publish

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// An exchange disturbs another program that writes to the directory: its rename of NAME.tmp fails, or the file exists
// under both names afterwards. Such a file can exist for only a millisecond, so a listing without it proves nothing. A
// compaction, and a job that changes rows, therefore look for signs of a writer, and publish file by file where they
// find one.

// writerPause is the time after its last file for which a scheduled compaction expects more files of a writer.
const writerPause = time.Hour

// hasForeignWriter reports whether a job must not exchange the directory l.out, in which it replaces old.
func (l places) hasForeignWriter(a commit.StepArgs, old []layout.OldFile) (bool, error) {
	if !a.SparesWriters() {
		return false, nil
	}
	since := a.Submitted
	_, scheduled := a.Conf.Spec.QuietTime()
	if scheduled {
		since = since.Add(-writerPause)
	}
	entries, err := l.fs.ReadDir(l.out)
	if err != nil {
		return missing(err), notIf(missing, err)
	}
	dir, err := l.fs.Stat(l.out)
	if err != nil {
		return missing(err), notIf(missing, err)
	}
	replaced := pathSet(old)
	for _, e := range entries {
		name, path := e.Name(), filepath.Join(l.out, e.Name())
		if IsControlPath(name) || isDeleted(e) {
			continue
		}
		if scheduled && !replaced[name] && !belongsToDataset(e) {
			return true, nil
		}
		if name == successFile { // Sluice writes it as well
			continue
		}
		if arrivedSince(path, dir, since) && !l.isOwnFile(path) {
			return true, nil
		}
	}
	return false, nil
}

// belongsToDataset reports whether an entry is a data file by its name, or a file that writers leave next to those.
func belongsToDataset(e fs.DirEntry) bool {
	name := e.Name()
	ending := filepath.Ext(name)
	isData := filenames.Of(name, false) == filenames.Data && (ending == ".parquet" || ending == "")
	isChecksum := strings.HasPrefix(name, ".") && ending == ".crc"
	return e.Type().IsRegular() && (isData || isChecksum || name == successFile || commit.IsSummary(name))
}

// arrivedSince reports whether a file may have been written or moved into its directory since a time. mv and rsync keep
// the modification time of a file, but they change its inode and the directory.
func arrivedSince(path string, dir fs.FileInfo, since time.Time) bool {
	var st unix.Stat_t
	if unix.Lstat(path, &st) != nil { // it was renamed since the listing
		return true
	}
	if time.Unix(st.Ctim.Unix()).Before(since) {
		return false
	}
	return !time.Unix(st.Mtim.Unix()).Before(since) || !dir.ModTime().Before(since)
}

// ownName matches the names that a model.FileName gives: they have a UUID, and the numbers of the task and the file.
var ownName = lazy.Regexp(strings.NewReplacer("U", uuidtext.Pattern, "T", `\d{5}`,
	"F", `\d{3}`).Replace(`(U.*T.*F|T.*U.*F|T.*F.*U).*\.parquet$`))

// isOwnFile reports whether a job of Sluice has published a file. Spark gives the same names, so the footer decides. In
// doubt the file is foreign.
func (l places) isOwnFile(path string) bool {
	if !ownName().MatchString(filepath.Base(path)) {
		return false
	}
	f, err := parquet.Open(l.fs, path)
	if err != nil {
		return false
	}
	own := strings.HasPrefix(f.CreatedBy(), "sluice ")
	return f.Close() == nil && own
}

// changedSinceLinks reports whether another program has added a file to the directory since its exchange was prepared,
// or has removed or replaced one that is kept. After a crash that can be long ago.
func (l places) changedSinceLinks(old []layout.OldFile) (bool, error) {
	linked, err := l.readLinks()
	if err != nil {
		return false, err
	}
	known := pathSet(old)
	for _, f := range linked {
		known[f.Path] = true
		same, err := l.sameFile(filepath.Join(l.out, f.Path), filepath.Join(l.next(), f.Path))
		if err != nil || !same {
			return true, err
		}
	}
	entries, err := l.fs.ReadDir(l.out)
	if err != nil {
		return true, notIf(missing, err)
	}
	for _, e := range entries {
		if !known[e.Name()] && e.Name() != controlDir && !isDeleted(e) {
			return true, nil
		}
	}
	return false, nil
}

// exchange exchanges the directory with the new one. If it must stay, cannotBe is true for the error.
func (l places) exchange(old []layout.OldFile, sparesWriters bool) error {
	if sparesWriters {
		changed, err := l.changedSinceLinks(old)
		if err != nil {
			return err
		}
		if changed {
			return errors.ErrUnsupported
		}
	}
	return l.fs.Exchange(l.next(), l.out)
}
