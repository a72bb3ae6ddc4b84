package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	blocksv1 "github.com/sluice-engine/sluice/proto/gen/sluice/blocks/v1"
	"github.com/sluice-engine/sluice/proto/wire"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/openfiles"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// batchBytes is the size from which a message of several small frames is sent. With it, a thousand partitions of a
	// kilobyte take four messages instead of a thousand.
	batchBytes = 256 << 10
	// sendBytes is about the memory for the messages of all streams: with many streams the messages are smaller, down to
	// minMessageBytes, which has room for a header and the longest path. A stream has two: one that gRPC sends, and the
	// next.
	sendBytes       = 64 << 20
	minMessageBytes = 16 << 10
	// maxSources limits one request; no job has as many map tasks.
	maxSources = 1 << 20
)

// piecePool has the buffers of frames that are sent.
var piecePool memory.Pool

// Server is the block server of an executor: it sends pieces of map outputs. It accepts any number of streams, which
// take turns at the disk; see queue.
type Server struct {
	blocksv1.UnimplementedBlockServiceServer
	// Await runs the work of a stream. It may return an error before the work has ended, if the disk does not answer. It
	// may be replaced before the server is registered.
	Await func(work func() error) error

	fsys    vfs.FS
	id      model.ExecutorID
	resolve func(model.AttemptID) ([]model.Segment, bool)
	opening queue
	reading queue
	streams atomic.Int64 // that send pieces
	steps   atomic.Int64 // lookups and reads that have ended; see sendNotices
}

// NewServer returns a block server. fsys should be a store.Cache. resolve returns the files of a finished map attempt
// on this executor, or false if there is none; it is called concurrently. No path comes from the network. Requests for
// another executor than id are refused, unless id is empty.
func NewServer(fsys vfs.FS, id model.ExecutorID, resolve func(model.AttemptID) ([]model.Segment, bool)) *Server {
	return &Server{
		Await: func(work func() error) error { return work() },
		fsys:  fsys, id: id, resolve: resolve, opening: make(queue, maxOpening), reading: make(queue, maxReading),
	}
}

// Register adds the server to a gRPC server.
func (s *Server) Register(r grpc.ServiceRegistrar) { blocksv1.RegisterBlockServiceServer(r, s) }

// Fetch implements the RPC; see blocks.proto.
func (s *Server) Fetch(req *blocksv1.FetchRequest, stream grpc.ServerStreamingServer[blocksv1.FetchResponse]) error {
	if err := checkRequest(req); err != nil {
		return wire.Status(codes.InvalidArgument, err.Error()).Err()
	}
	if want := model.ExecutorID(req.GetExecutor()); want != "" && s.id != "" && want != s.id {
		return wire.Status(codes.FailedPrecondition, fmt.Sprintf("this is executor %s, not %s", s.id, want)).Err()
	}
	var notices sync.WaitGroup
	defer notices.Wait()
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	out := &outlet{stream: stream}
	defer out.close()
	notices.Go(func() { s.sendNotices(ctx, out) })
	err := s.Await(func() error { return s.serve(ctx, req, out) })
	var panicked *parallel.PanicError
	if errors.As(err, &panicked) {
		panic(fmt.Sprintf("%v\n%s", panicked.Value, panicked.Stack)) // the gRPC server recovers and logs it
	}
	if _, isStatus := status.FromError(err); isStatus || ctx.Err() != nil {
		return err
	}
	return wire.Status(codes.Unavailable, err.Error()).Err()
}

// outlet is the stream of a call, which must not be used after the call has returned.
type outlet struct {
	mu     sync.Mutex        // guards the rest; held during a send
	stream grpc.ServerStream // nil after close
	sent   bool              // a message was sent since the last call of notify
}

// send owns the buffers of the message.
func (o *outlet) send(data mem.BufferSlice) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stream == nil {
		data.Free()
		return context.Canceled
	}
	o.sent = true
	return o.stream.SendMsg(&rawMessage{data: data})
}

func (o *outlet) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stream = nil
}

// serve answers a valid request.
func (s *Server) serve(ctx context.Context, req *blocksv1.FetchRequest, out *outlet) (err error) {
	var m merged
	defer func() {
		if cerr := m.close(); err == nil && cerr != nil {
			err = wire.Status(codes.Internal, cerr.Error()).Err()
		}
	}()
	if err := s.open(ctx, &m, req); err != nil {
		return err
	}
	s.streams.Add(1)
	defer s.streams.Add(-1)
	reading := turn{queue: s.reading}
	defer reading.end()
	w := frameWriter{limit: min(s.messageBytes(), wantedMessageBytes(ctx))}
	defer w.discard()
	w.send = func(data mem.BufferSlice) error {
		s.steps.Add(1) // a large piece takes many reads
		reading.end()
		if err := out.send(data); err != nil {
			return err
		}
		return reading.begin(ctx)
	}
	if err := reading.begin(ctx); err != nil {
		return err
	}
	return s.stream(ctx, &m, &w, req)
}

// messageBytes returns the size of messages for the current number of streams.
func (s *Server) messageBytes() int {
	return int(min(max(sendBytes/2/max(s.streams.Load(), 1), minMessageBytes), maxFrame))
}

func checkRequest(req *blocksv1.FetchRequest) error {
	if req.GetRange() == nil || len(req.GetSources()) == 0 || len(req.GetSources()) > maxSources {
		return fmt.Errorf("fetch: a request needs a range and 1 to %d sources, this one has %d sources", maxSources,
			len(req.GetSources()))
	}
	if req.GetRange().GetOnly() == nil && req.GetTotalsOnly() {
		return errors.New("fetch: totals can only be requested for one partition")
	}
	for i, src := range req.GetSources() {
		if r := src.GetRows(); r != nil && (req.GetRange().GetOnly() == nil || r.GetFrom() < 0 || r.GetTo() < r.GetFrom()) {
			return errors.New("fetch: rows can only be given for a slice of a partition")
		}
		if i > 0 && src.GetIndex() <= req.GetSources()[i-1].GetIndex() {
			return errors.New("fetch: the sources are not in ascending order")
		}
	}
	return nil
}

// open resolves the sources and opens their segments.
func (s *Server) open(ctx context.Context, m *merged, req *blocksv1.FetchRequest) error {
	opening := turn{queue: s.opening}
	if err := opening.begin(ctx); err != nil {
		return err
	}
	defer opening.end()
	rg := wire.Value[model.ReduceRange](req.GetRange())
	var start *position
	if p := req.GetStart(); p != nil {
		start = &position{key: wire.Value[model.PartitionKey](p.GetKey()), source: int(p.GetSource()),
			segment: int(p.GetSegment()), seq: int(p.GetSeq())}
	}
	for _, src := range req.GetSources() {
		if err := ctx.Err(); err != nil {
			return err
		}
		attempt := wire.Value[model.AttemptID](src.GetAttempt())
		segments, ok := s.resolve(attempt)
		if !ok {
			return sourceStatus(codes.NotFound, attempt, errors.New(notHeldText))
		}
		held := requested{index: int(src.GetIndex()), MapSource: model.MapSource{Attempt: attempt, Segments: segments}}
		if r := src.GetRows(); r != nil {
			held.rows = &rowRange{from: r.GetFrom(), to: r.GetTo()}
		}
		var err error
		if req.GetTotalsOnly() {
			err = m.count(s.fsys, *rg.Only, held)
		} else {
			err = m.add(s.fsys, rg, held, start)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return sourceStatus(codes.NotFound, attempt, err)
		case err != nil:
			return sourceStatus(codes.DataLoss, attempt, err)
		}
		s.steps.Add(1)
	}
	return nil
}

// sourceStatus returns a status that names the map output which cannot be served. The client adds the holder. If the
// cause is a lack of descriptors, the output is intact and the server is only busy.
func sourceStatus(code codes.Code, attempt model.AttemptID, cause error) error {
	if openfiles.Exhausted(cause) {
		return wire.Status(codes.ResourceExhausted, cause.Error()).Err()
	}
	f := model.Failf(model.ReasonFetchFailed, "output of %s: %w", attempt, cause)
	f.Fetch = &model.FetchFailed{Attempt: attempt, Cause: cause.Error()}
	return wire.FailureStatus(code, *f)
}

// stream sends the pieces in order, then the end of each source, then that of the stream.
func (s *Server) stream(ctx context.Context, m *merged, w *frameWriter, req *blocksv1.FetchRequest) error {
	attempt := func(index int) model.AttemptID {
		for _, src := range req.GetSources() {
			if int(src.GetIndex()) == index {
				return wire.Value[model.AttemptID](src.GetAttempt())
			}
		}
		return model.AttemptID{}
	}
	wanted := wantedMessageBytes(ctx)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		c, err := m.peek()
		if errors.Is(err, io.EOF) {
			break
		}
		at := c.at()
		e := c.entries[0]
		w.limit = min(s.messageBytes(), wanted)
		var unread *readError
		if err := w.piece(at, e, c.reader); errors.As(err, &unread) {
			return sourceStatus(codes.DataLoss, attempt(at.source), unread.error)
		} else if err != nil {
			return err
		}
		if err := m.pop(); err != nil {
			return sourceStatus(codes.DataLoss, attempt(at.source), err)
		}
		s.steps.Add(1)
	}
	var all totals
	for _, t := range m.totals {
		all.rows = all.rows + t.rows
		all.pieces = all.pieces + t.pieces
		all.bytes = all.bytes + t.bytes
		if err := w.end(frameSourceEnd, t.source, t.totals); err != nil {
			return err
		}
	}
	if err := w.end(frameStreamEnd, len(m.totals), all); err != nil {
		return err
	}
	return w.flush()
}

// pieces is the part of a store.Reader that a frameWriter uses.
type pieces interface {
	Read(e store.Entry, buf []byte) ([]byte, error)
	ReadPart(e store.Entry, from int64, buf []byte) error
}

// readError is an error of pieces.
type readError struct{ error }

// frameWriter divides pieces into frames and puts small frames into one message.
type frameWriter struct {
	send  func(mem.BufferSlice) error // owns the buffers that it gets
	limit int                         // bytes of a message; 0 is maxFrame
	batch mem.BufferSlice
	bytes int
}

// piece sends one piece. If it fits into one frame, its checksum is verified before.
func (w *frameWriter) piece(at position, e store.Entry, r pieces) error {
	h, b, err := w.begin(at, e, 0)
	if err != nil {
		return err
	}
	if !h.last {
		piecePool.Put(b)
		return w.parts(at, e, r)
	}
	body := (*b)[headerBytes+int(h.pathBytes):]
	data, err := r.Read(e, body)
	if err == nil && len(data) > 0 && &data[0] != &body[0] {
		err = fmt.Errorf("reading %d bytes of partition %s returned another buffer", e.Length, e.Key)
	}
	if err != nil {
		piecePool.Put(b)
		return &readError{err}
	}
	if err := w.fit(len(*b)); err != nil {
		piecePool.Put(b)
		return err
	}
	w.frame(&h, b)
	if w.bytes >= batchBytes {
		return w.flush()
	}
	return nil
}

// parts sends a piece of several frames. Only one of them is in memory, so the client verifies the checksum.
func (w *frameWriter) parts(at position, e store.Entry, r pieces) error {
	for from := int64(0); from < e.Length; {
		h, b, err := w.begin(at, e, from)
		if err != nil {
			return err
		}
		if err := r.ReadPart(e, from, (*b)[headerBytes+int(h.pathBytes):]); err != nil {
			piecePool.Put(b)
			return &readError{err}
		}
		if err := w.fit(len(*b)); err != nil {
			piecePool.Put(b)
			return err
		}
		w.frame(&h, b)
		from += int64(h.payload)
	}
	return w.flush()
}

// begin returns the header of the frame that has the bytes of a piece from an offset on, and a pooled buffer for the
// whole frame, with room for the header and, in the first frame, the path of the key.
func (w *frameWriter) begin(at position, e store.Entry, from int64) (header, *[]byte, error) {
	path := at.key.Path
	if len(path) > store.MaxPathBytes || at.seq > math.MaxInt32 || at.segment > math.MaxInt32 {
		return header{}, nil,
			wire.Status(codes.Internal, fmt.Sprintf("%s cannot be sent: its path has %d bytes", at, len(path))).Err()
	}
	if from > 0 {
		path = ""
	}
	n := min(e.Length-from, int64(cmp.Or(w.limit, maxFrame)-headerBytes-len(path)))
	b := piecePool.Get(headerBytes + len(path) + int(n))
	copy((*b)[headerBytes:], path)
	return header{
		kind: framePiece, last: from+n == e.Length, pathBytes: uint16(len(path)),
		source: uint32(at.source), segment: uint32(at.segment), seq: uint32(at.seq), bucket: at.key.Bucket,
		pieceBytes: uint64(e.Length), offset: uint64(from), rows: uint64(e.Rows), payload: uint32(n), pieceCRC: e.CRC,
	}, b, nil
}

// frame adds a frame to the batch, which owns its buffer.
func (w *frameWriter) frame(h *header, b *[]byte) {
	room := headerBytes + int(h.pathBytes)
	h.crc = h.bodyCRC((*b)[headerBytes:room], (*b)[room:])
	h.encode(*b)
	w.add(mem.NewBuffer(b, &piecePool))
}

// fit sends the batch if a frame of n bytes does not fit into it.
func (w *frameWriter) fit(n int) error {
	if w.bytes+n > cmp.Or(w.limit, maxFrame) {
		return w.flush()
	}
	return nil
}

// add adds b to the batch, which owns it.
func (w *frameWriter) add(b mem.Buffer) {
	w.batch = append(w.batch, b)
	w.bytes += b.Len()
}

func (w *frameWriter) header(h *header) {
	b := make([]byte, headerBytes)
	h.encode(b)
	w.add(mem.SliceBuffer(b))
}

// end sends totals.
func (w *frameWriter) end(kind frameKind, source int, t totals) error {
	if err := w.fit(headerBytes); err != nil {
		return err
	}
	w.header(&header{kind: kind, source: uint32(source), pieceBytes: uint64(t.bytes), offset: uint64(t.pieces),
		rows: uint64(t.rows)})
	return nil
}

func (w *frameWriter) flush() error {
	if w.bytes == 0 {
		return nil
	}
	batch := w.batch
	w.batch, w.bytes = nil, 0
	return w.send(batch)
}

// discard frees the frames that were not sent.
func (w *frameWriter) discard() { w.batch.Free() }
