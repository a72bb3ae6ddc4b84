package memory

import (
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestClassesCoverEverySize(t *testing.T) {
	for n := 1; n <= 1<<maxBufferBits; n = n*5/4 + 1 {
		class, size := bufferClass(n)
		most := n + n/4
		if n < largeBuffer {
			most = n + n/2
		}
		if size < n || size > max(most, 1<<minBufferBits) || classSize(class) != size {
			t.Fatalf("%d bytes: class %d of %d bytes, classSize says %d", n, class, size, classSize(class))
		}
		if again, same := bufferClass(size); again != class || same != size {
			t.Fatalf("a buffer of %d bytes changes its class", size)
		}
	}
}

func TestBuffersAreUsedAgain(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	var b Buffers
	defer func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	}()
	rng := rand.New(rand.NewPCG(1, 1))
	var held [][]byte
	for range 20_000 {
		if len(held) > 100 {
			k := rng.IntN(len(held))
			for _, x := range held[k] {
				if int(x) != len(held[k])%251 {
					t.Fatal("two owners of one buffer")
				}
			}
			b.Put(held[k])
			held[k] = held[len(held)-1]
			held = held[:len(held)-1]
			continue
		}
		n := 1 + rng.IntN(100_000)
		buf := b.Get(n)
		if len(buf) != 0 || cap(buf) < n {
			t.Fatalf("%d bytes of %d, want %d", len(buf), cap(buf), n)
		}
		buf = buf[:n]
		for i := range buf {
			buf[i] = byte(n % 251)
		}
		held = append(held, buf)
	}
	if b.Taken() > 40<<20 {
		t.Errorf("%d bytes were taken for at most %d", b.Taken(), 101*100_000)
	}
	for _, h := range held {
		b.Put(h)
	}
	if b.InUse() != 0 {
		t.Errorf("%d bytes are in use", b.InUse())
	}
}

func TestRoomKeepsWhatIsThere(t *testing.T) {
	var b Buffers
	buf := []byte(nil)
	for i := range 100_000 {
		buf = append(b.Room(buf, 1), byte(i))
	}
	for i, x := range buf {
		if x != byte(i) {
			t.Fatalf("byte %d is %d", i, x)
		}
	}
	b.Put(buf)
	if b.InUse() != 0 {
		t.Errorf("%d bytes are in use", b.InUse())
	}
	if err := b.Close(); err != nil || b.Taken() != 0 {
		t.Errorf("%d bytes after Close, %v", b.Taken(), err)
	}
	var none *Buffers
	if buf := none.Room(none.Get(3), 10); cap(buf) < 10 || none.InUse() != 0 || none.Taken() != 0 {
		t.Error("no buffers at all must serve from the heap")
	}
}

func TestForeignSlicesAreRefused(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a slice of another origin was taken")
		}
	}()
	var b Buffers
	b.Put(make([]byte, 0, 1001))
}

// TestShrinkKeepsWhatIsInUse lets pages grow, as those of a job do, whose smaller buffers nobody needs any more.
func TestShrinkKeepsWhatIsInUse(t *testing.T) {
	told := int64(0)
	b := Buffers{Changed: func(taken int64) { told = taken }}
	pages := make([][]byte, 100)
	for size := 1 << 10; size <= 128<<10; size *= 2 {
		for i := range pages {
			pages[i] = b.Room(pages[i], size-len(pages[i]))
			for len(pages[i]) < size {
				pages[i] = append(pages[i], byte(i))
			}
		}
	}
	before := b.Taken()
	b.Shrink(before)
	if b.Taken() != before {
		t.Errorf("%d bytes are taken, which may be %d", b.Taken(), before)
	}
	b.Shrink(before / 2)
	if after := b.Taken(); after > b.InUse()*5/4+slabBytes || after < b.InUse() || told != after {
		t.Errorf("%d bytes are taken and %d in use, %d told", after, b.InUse(), told)
	}
	for i := range pages { // which are as they were, also while others get the buffers that were emptied
		other := b.Get(64 << 10)
		other = append(other, make([]byte, 64<<10)...)
		for _, x := range pages[i] {
			if x != byte(i) {
				t.Fatalf("page %d was overwritten", i)
			}
		}
		other[0] = 1
		b.Put(pages[i])
		b.Put(other)
	}
	if b.InUse() != 0 {
		t.Errorf("%d bytes are in use", b.InUse())
	}
	if err := b.Close(); err != nil || told != 0 {
		t.Errorf("%v, %d bytes told", err, told)
	}
	(*Buffers)(nil).Shrink(0)
}

func TestTrimKeepsWhatIsInUse(t *testing.T) {
	told := int64(-1)
	b := Buffers{Changed: func(taken int64) { told = taken }}
	b.Begin()
	b.Begin()
	b.End()
	buf := append(b.Get(100_000), 1)
	for range 2 {
		if err := b.Trim(); err != nil || b.Taken() == 0 || told != b.Taken() || buf[0] != 1 {
			t.Fatalf("%v, %d bytes taken, %d told", err, b.Taken(), told)
		}
	}
	b.End() // without putting it back
	if err := b.Trim(); err != nil || b.Taken() != 0 || b.InUse() != 0 || told != 0 {
		t.Fatalf("%v, %d bytes taken, %d in use, %d told", err, b.Taken(), b.InUse(), told)
	}
	b.Put(append(b.Get(100), 1)) // and they go on
	if err := b.Close(); err != nil || b.Taken() != 0 {
		t.Fatalf("%v, %d bytes taken", err, b.Taken())
	}
}

// TestShrinkMergesSmallBuffers uses many small buffers of one size after another. Those of the last size stay in use
// while the idle ones are merged, and keep their content while others use the merged memory.
func TestShrinkMergesSmallBuffers(t *testing.T) {
	var b Buffers
	var held [][]byte
	for _, size := range []int{1500, 3000, 6000, 8000, 12000} {
		for _, buf := range held {
			b.Put(buf)
		}
		held = held[:0]
		for i := range 16 << 20 / size {
			buf := b.Get(size)[:size]
			for k := range buf {
				buf[k] = byte(i)
			}
			held = append(held, buf)
		}
		b.Shrink(0)
		if most := b.InUse()*5/4 + 2*slabBytes; b.Taken() > most {
			t.Errorf("buffers of %d bytes: %d bytes are taken, want at most %d", size, b.Taken(), most)
		}
	}
	var others [][]byte
	for _, size := range []int{300, 5000, 60_000, 2 << 20} {
		for range 100 {
			buf := b.Get(size)[:size]
			clear(buf)
			others = append(others, buf)
		}
	}
	for i, buf := range held {
		for _, x := range buf {
			if x != byte(i) {
				t.Fatalf("buffer %d was overwritten", i)
			}
		}
	}
	for _, buf := range append(held, others...) {
		b.Put(buf)
	}
	b.Shrink(0)
	if b.InUse() != 0 || b.Taken() > 2*slabBytes {
		t.Errorf("%d bytes are in use and %d taken", b.InUse(), b.Taken())
	}
	if err := b.Close(); err != nil || b.Taken() != 0 {
		t.Errorf("%v, %d bytes taken after Close", err, b.Taken())
	}
}

// The pieces of a reduce task have many sizes, but few of them are in use at a time.
func TestBuffersOfManySizesStayNearMost(t *testing.T) {
	b := Buffers{Most: 32 << 20}
	defer b.Close()
	for size := 1 << 20; size <= 4<<20; size += 64 << 10 {
		var held [][]byte
		for i := range 4 {
			held = append(held, append(b.Get(size), byte(i)))
			if b.Taken() > b.Most+b.Most/shrinkStep+slabBytes {
				t.Fatalf("buffers of %d bytes: %d bytes are taken and %d in use", size, b.Taken(), b.InUse())
			}
		}
		for i, buf := range held {
			if buf[0] != byte(i) {
				t.Fatalf("buffer %d of %d bytes was overwritten", i, size)
			}
			b.Put(buf)
		}
	}
}
