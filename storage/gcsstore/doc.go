// Package gcsstore sends requests to Google Cloud Storage.
//
// Objects are listed, examined and written with the JSON API, and read with the XML API, as Google's own client does.
// The ETag of an object is its generation. Google's library only finds credentials and renews tokens.
//
// The parts of a staged upload are objects below _sluice-uploads/ in the root of the bucket, which listings leave out.
// They are composed to one object, and its rewrite to the final name completes the upload. There are no resumable
// uploads, so no URL of a session, which would be a credential, is stored or logged. The parts of a table's files are
// in a directory of the table instead (storage.PartKeeper), and are composed to the final name.
//
// The package relies on these properties of the service. Tests run only against fake-gcs-server.
//
//   - ifGenerationMatch=0 requires that no live object has the name. A condition that is not met gets 412.
//   - An object may be created, replaced or deleted once a second. More changes can get 429.
//   - An upload is atomic, and is refused with 400 if its bytes do not have the declared CRC32C.
//   - A compose request has up to 32 sources, which may be composed themselves. An object has up to 5 TiB.
//   - A rewrite within a bucket normally takes one request. Otherwise the answer has a token for the next one, and the
//     object appears with the last. The conditions are assumed to hold at that moment.
//   - ifSourceGenerationMatch refers to the live source. sourceGeneration would also find a deleted one in a bucket
//     with versions, and so would not prevent a rewrite after an undo.
//   - A repeated upload, compose or rewrite gets 412 from its own result, or 404 if its source is deleted already.
//   - Deleting a certain generation leaves no noncurrent version. Soft delete, if it is on, keeps staged objects.
//   - Listings are consistent. A page has up to 1,000 names, and can have fewer although another page follows.
//   - A name has up to 1,024 bytes. That of a staged object is up to 60 bytes longer than its final name.
package gcsstore
