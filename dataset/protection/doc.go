// Package protection decides who can read the files that a job writes. Owner, mode and ACL on a disk, and encryption
// key and tags in a bucket, are one Value, and all jobs follow the same rules:
//
//   - A file that is written again, with or without some of its rows, keeps its value.
//   - A file with the rows of several gets the narrowest access, their key and their tags. Two keys, or different tags,
//     are refused. A compaction avoids that by merging only the files of one class (Classes).
//   - A file with other rows in place of old ones is no more open than these, and gets the tags that all of them have.
//   - New rows get the key of the newest file of their partition that has one.
//
// On a disk a file gets its access before the commit (Heirs), and is hidden from other users until then (Conceal).
//
// An object gets its key and tags when its upload begins. A store states them only when an object is read, so no job
// asks for all objects. The plan knows the values of the files that it replaces (Keep). For any other partition, the
// task that writes it asks for a few files (Finder). The number of requests thus follows the partitions that change.
package protection
