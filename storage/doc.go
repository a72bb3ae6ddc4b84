// Package storage reads the objects of a bucket and publishes new objects.
//
// Stores differ in their details, and any request can fail, or succeed without an answer. So the rest of Sluice sends
// no request itself. It uses a Bucket for objects and package vfs for local files, and tests can make each call of
// either fail. Begin with bucket.go, and then read vfs/vfs.go.
//
// A Backend sends single requests: package s3store to S3, gcsstore to Google and azurestore to Azure, memstore to a
// store in memory. Traits describe their differences. A Bucket uses a Backend and adds what all of them need:
//
//   - List and Find divide a listing by prefixes and request its parts in parallel.
//   - Open returns an io.ReaderAt for one version of an object: each request requires the ETag that
//     the plan found. Small objects take one request; announced ranges are combined and prefetched.
//   - Stage writes a file as a multipart upload and does not complete it. The Staged value is all
//     that a publisher in another process needs: Complete, Inspect, Withdraw. Upload.Place completes it at once.
//   - PutAbsent, Replace and DeleteIf change small objects only if they still have the expected content.
//   - ListUploads, AbortUpload and DeleteAll clean up. SkipForbidden lets work succeed whose cleaning is forbidden.
//
// Package storetest has the conformance test of all backends. Package s3test runs a real server, and a proxy that
// injects faults. Package stores opens buckets by URL. Package readfs lets code that opens local files open objects.
//
// # Repeated requests
//
// Every request is sent by Bucket.do. A pause is shortened by a random part of up to one half.
//
//	answer                                   tries  pauses before them          a try takes at most
//	503, 429, no answer in time              8      0.1 s, doubled up to 10 s   20 s + bytes / 128 KiB/s
//	500, 502, 504, reset, cut answer,        8      the same                    the same
//	  damaged in transit (BadDigest)
//	409                                      8      the same                    the same
//	404 of a proxy (ForeignNotFound)         8      the same; 1 try if the store has never answered
//	403, no credentials, 400, wrong region   1
//	404, no such bucket, no space            1
//	412                                      1      the object is read: see below
//
// The pauses add up to 6 to 13 s (Config.MaxTries, FirstPause, MaxPause, RequestTime, SlowestRate). Then the request
// fails with reason io, and the engine repeats the attempt. A read that was interrupted continues at the same position.
// A try whose bytes advance is charged only its share of the time among all requests of the process. After 503 and 429
// the limit for concurrent requests to the prefix is halved (package govern), and no new request to it begins for a
// while. The timeout of a transfer does that for the transfers of the whole bucket. net/http also repeats a GET or HEAD
// once, without counting it, if the server closes a reused connection.
//
// For five minutes, a try that gets 503 or 429 does not count if the store has served a read, or a request of the same
// kind, since the previous try.
//
// Requests that have another result when they are sent twice:
//
//	request          when its answer is lost                            how that is detected
//	PutAbsent        the next try gets 412 from our own object          the object is read: same bytes, or accepted
//	Replace          the next try gets 412 from our own object          the object is read: same bytes
//	DeleteIf         the next try gets 404 or 412                       HEAD: a missing object is success
//	create upload    the store keeps an unknown upload                  gc lists uploads by prefix
//	upload part      the next try replaces the part by the same bytes
//	complete         the next try gets "no such upload"                 HEAD: the same token and size are success
//	abort            the next try gets "no such upload"                 success
//
// Complete does not rely on the status of the answer: the object must exist afterwards. If the store reports success
// without an object, Complete tries again, up to 8 times. If the upload does not exist and there is no object, the
// error has kind Lost.
//
// # Identity of objects
//
// The ETag identifies the version of an object; on Google it is the generation. A random token in the metadata of the
// object and its size show that it was made of a certain staged upload. If a store keeps no metadata, the ETag that S3
// computes of the parts' ETags is compared instead. That cannot be the general rule, because with encryption by KMS
// keys (SSE-KMS) a store computes ETags differently.
package storage
