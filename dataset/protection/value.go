package protection

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Value is what protects the rows of a file.
type Value struct {
	// Access is nil for an object.
	Access *vfs.Access
	// Key is zero if the file has none.
	Key  model.Encryption
	Tags storage.Tags
}

// Role is what a job does with a stored file.
type Role int

// The roles.
const (
	Mixed Role = iota // its rows come together with others of their partition
	Goes              // other rows take the place of its rows, or of some of them
	Stays             // it only lends its key
)

// File is a stored file with its protection.
type File struct {
	// Name is for messages, and Partition is the path of the partition below the dataset.
	Name, Partition string
	// Added is larger for a newer file.
	Added int64
	Role  Role
	Value
}

// OfAnswer returns the protection of an object from an answer of its store. It sends a request only if the answer
// counts tags, so that a role without the rights for tags can still work with objects that have none.
func OfAnswer(ctx context.Context, b *storage.Bucket, u storage.URL, info *storage.Info) (v Value, err error) {
	v.Key = storage.KeptKey(u.Scheme, info)
	if info.HasTags {
		v.Tags, err = b.Tags(ctx, u.Key)
	}
	if storage.IsKind(err, storage.NotFound) { // the commit reports a missing file
		err = nil
	}
	return v, err
}

// Classes numbers the files of a partition from 0, in their order, so that those with one number can be merged without
// a change for any reader. A file without a key joins the newest one with a key that is equal otherwise. An element is
// nil if the file is not examined yet, and then has the number 0.
func Classes(files []*File) []int {
	writers := map[uint32]bool{}
	known := lists.Filter(files, func(f *File) bool { return f != nil })
	for _, f := range known {
		if f.Access != nil {
			uid, _ := f.Access.Owner()
			writers[uid] = true
		}
	}
	type class struct{ readers, key string }
	readers, newest := map[*File]string{}, map[string]*File{}
	for _, f := range known {
		who := string(f.Tags)
		if f.Access != nil {
			who = f.Access.Readers(writers)
		}
		readers[f] = who
		if f.Key.Key != "" && (newest[who] == nil || f.Added >= newest[who].Added) {
			newest[who] = f
		}
	}
	numbers, places := make([]int, len(files)), map[class]int{}
	for i, f := range files {
		if f == nil {
			continue
		}
		c := class{readers[f], cmp.Or(f.Key.Key, cmp.Or(newest[readers[f]], f).Key.Key)}
		if _, known := places[c]; !known {
			places[c] = len(places)
		}
		numbers[i] = places[c]
	}
	return numbers
}

// mixed returns the protection of a file with the rows of some objects, of which there is at least one.
func mixed(files []File) (Value, error) {
	keyed := files[0]
	for _, f := range files {
		var err error
		if keyed, err = withKeyOfBoth(keyed, f); err != nil {
			return Value{}, err
		}
		if f.Tags != files[0].Tags {
			return Value{}, model.Failf(model.ReasonUser, "%s and %s have different tags (%s and %s), and the job would "+
				"mix their rows: give them the same tags, or write them to different partitions", files[0].Name, f.Name,
				describeTags(files[0].Tags, f.Tags), describeTags(f.Tags, files[0].Tags))
		}
	}
	return keyed.Value, nil
}

// describeTags returns those of some tags that another file lacks.
func describeTags(tags, other storage.Tags) string {
	own := slices.DeleteFunc(tags.Pairs(), func(pair string) bool { return slices.Contains(other.Pairs(), pair) })
	if len(own) == 0 {
		return "no such tag"
	}
	return model.NameSome(own)
}

// withKeyOfBoth returns the one of two files whose key a file with the rows of both needs.
func withKeyOfBoth(a, b File) (File, error) {
	switch {
	case b.Key.Key == "":
		return a, nil
	case a.Key.Key != "" && a.Key.Key != b.Key.Key:
		return a, model.Failf(model.ReasonUser, "%s and %s have different encryption keys (%s and %s), and a new file can "+
			"have only one: write them to different partitions, or state the key for all new files with %s", a.Name, b.Name,
			path.Base(a.Key.Key), path.Base(b.Key.Key), storage.KeyEnv(a.Key.Scheme()))
	case a.Key.Key == "" || b.Key.Method == model.ByKMSTwice:
		return b, nil
	}
	return a, nil
}

// ofPartition returns the protection of the new files in a partition, of whose stored files a plan knows some.
func ofPartition(files []File) (v Value, err error) {
	if rows := lists.Filter(files, func(f File) bool { return f.Role == Mixed }); len(rows) > 0 {
		if v, err = mixed(rows); err != nil {
			return v, err
		}
	} else {
		v.Tags = sharedTags(lists.Filter(files, func(f File) bool { return f.Role == Goes }))
	}
	if keyed := lists.Filter(files, func(f File) bool { return f.Key.Key != "" }); v.Key.Key == "" && len(keyed) > 0 {
		v.Key = slices.MaxFunc(keyed, func(a, b File) int { return cmp.Compare(a.Added, b.Added) }).Key
	}
	return v, nil
}

// sharedTags returns the tags that all of some files have.
func sharedTags(files []File) (tags storage.Tags) {
	for i, f := range files {
		if i == 0 {
			tags = f.Tags
		}
		tags = tags.Shared(f.Tags)
	}
	return tags
}
