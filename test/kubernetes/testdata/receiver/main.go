// Command receiver accepts traces, but does not answer the first request. A job sends its trace after its commit, so
// its process then waits until a test kills it.
package main

import (
	"io"
	"log"
	"net/http"
	"sync/atomic"
)

func main() {
	var requests atomic.Int64
	log.Fatal(http.ListenAndServe(":4318", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the content is not needed
		if requests.Add(1) == 1 {
			log.Print("a job waits")
			<-r.Context().Done()
		}
	})))
}
