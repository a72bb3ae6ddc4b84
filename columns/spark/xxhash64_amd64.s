//go:build !sluice_noasm

#include "textflag.h"

// XXHashLong and XXHashInt of eight numbers in each vector, with AVX-512. Z0 to Z3 have 32 numbers, and then their
// hashes. The instructions for the four vectors alternate, because a multiplication takes 15 cycles.

DATA constants<>+0(SB)/8, $0x9E3779B185EBCA87 // prime1
DATA constants<>+8(SB)/8, $0xC2B2AE3D27D4EB4F // prime2
DATA constants<>+16(SB)/8, $0x165667B19E3779F9 // prime3
DATA constants<>+24(SB)/8, $0x85EBCA77C2B2AE63 // prime4
DATA constants<>+32(SB)/8, $0x27D4EB2F165667CD // prime5 + 8, the length of a long
DATA constants<>+40(SB)/8, $0x27D4EB2F165667C9 // prime5 + 4, that of an int
DATA constants<>+48(SB)/8, $0x7FF8000000000000 // the NaN of doubles
DATA constants<>+56(SB)/8, $0x7FC000007FC00000 // and that of floats, twice
GLOBL constants<>(SB), RODATA|NOPTR, $64

#define ARGUMENTS \
	MOVQ vals+0(FP), SI; \
	MOVQ h+8(FP), DI; \
	MOVQ n+16(FP), CX

#define PRIMES \
	VPBROADCASTQ constants<>+0(SB), Z11; \
	VPBROADCASTQ constants<>+8(SB), Z12; \
	VPBROADCASTQ constants<>+16(SB), Z13; \
	VPBROADCASTQ constants<>+24(SB), Z14

// EACH applies an instruction with the operand x to all four vectors.
#define EACH(op, x) \
	op x, Z0, Z0; \
	op x, Z1, Z1; \
	op x, Z2, Z2; \
	op x, Z3, Z3

// JOIN joins Z4 to Z7 with the four vectors.
#define JOIN \
	VPXORQ Z4, Z0, Z0; \
	VPXORQ Z5, Z1, Z1; \
	VPXORQ Z6, Z2, Z2; \
	VPXORQ Z7, Z3, Z3

// SEED8 adds the seeds to Z15 and joins them with the numbers.
#define SEED8 \
	VPADDQ (DI), Z15, Z4; \
	VPADDQ 64(DI), Z15, Z5; \
	VPADDQ 128(DI), Z15, Z6; \
	VPADDQ 192(DI), Z15, Z7; \
	JOIN

#define FOLD8(n) \
	VPSRLQ $n, Z0, Z4; \
	VPSRLQ $n, Z1, Z5; \
	VPSRLQ $n, Z2, Z6; \
	VPSRLQ $n, Z3, Z7; \
	JOIN

// xxFinish
#define FINISH \
	FOLD8(33); \
	EACH(VPMULLQ, Z12); \
	FOLD8(29); \
	EACH(VPMULLQ, Z13); \
	FOLD8(32); \
	VMOVDQU64 Z0, (DI); \
	VMOVDQU64 Z1, 64(DI); \
	VMOVDQU64 Z2, 128(DI); \
	VMOVDQU64 Z3, 192(DI)

// XXHashLong; Z15 is prime5 + 8
#define LONG \
	EACH(VPMULLQ, Z12); \
	EACH(VPROLQ, $31); \
	EACH(VPMULLQ, Z11); \
	SEED8; \
	EACH(VPROLQ, $27); \
	EACH(VPMULLQ, Z11); \
	EACH(VPADDQ, Z14); \
	FINISH

// XXHashInt; Z15 is prime5 + 4
#define INT \
	EACH(VPMULLQ, Z11); \
	SEED8; \
	EACH(VPROLQ, $23); \
	EACH(VPMULLQ, Z12); \
	EACH(VPADDQ, Z13); \
	FINISH

// NEXT continues after n numbers of a width, or returns.
#define NEXT(n, width) \
	ADDQ $(n*width), SI; \
	ADDQ $(n*8), DI; \
	SUBQ $n, CX; \
	JG   next; \
	VZEROUPPER; \
	RET

// AHEAD prefetches the numbers 2 KiB after an offset. The hash is often the first code that reads them, and the
// processor does not prefetch beyond a page.
#define AHEAD(at) PREFETCHT0 (2048+at)(SI)

#define LOAD_LONGS(at, z) \
	AHEAD(at); \
	VMOVDQU64 at(SI), z

// func longs8(vals *byte, h *uint64, n int)
TEXT ·longs8(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES
	VPBROADCASTQ constants<>+32(SB), Z15

next:
	LOAD_LONGS(0, Z0)
	LOAD_LONGS(64, Z1)
	LOAD_LONGS(128, Z2)
	LOAD_LONGS(192, Z3)
	LONG
	NEXT(32, 8)

// LOAD_DOUBLES makes the two zeros equal, and all NaN, which are not ordered. Z9 is zero, and Z10 is NaN.
#define LOAD_DOUBLES(at, z) \
	LOAD_LONGS(at, z); \
	VCMPPD    $3, z, z, K1; \
	VCMPPD    $0, Z9, z, K2; \
	VMOVDQA64 Z10, K1, z; \
	VMOVDQA64 Z9, K2, z

// func doubles8(vals *byte, h *uint64, n int)
TEXT ·doubles8(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES
	VPBROADCASTQ constants<>+32(SB), Z15
	VPBROADCASTQ constants<>+48(SB), Z10
	VPXORQ       Z9, Z9, Z9

next:
	LOAD_DOUBLES(0, Z0)
	LOAD_DOUBLES(64, Z1)
	LOAD_DOUBLES(128, Z2)
	LOAD_DOUBLES(192, Z3)
	LONG
	NEXT(32, 8)

// func ints8(vals *byte, h *uint64, n int)
TEXT ·ints8(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES
	VPBROADCASTQ constants<>+40(SB), Z15

next:
	AHEAD(0)
	AHEAD(64)
	VPMOVZXDQ (SI), Z0
	VPMOVZXDQ 32(SI), Z1
	VPMOVZXDQ 64(SI), Z2
	VPMOVZXDQ 96(SI), Z3
	INT
	NEXT(32, 4)

// LOAD_FLOATS is LOAD_DOUBLES for 16 floats, which fill two vectors.
#define LOAD_FLOATS(at, first, second) \
	LOAD_LONGS(at, Z4); \
	VCMPPS        $3, Z4, Z4, K1; \
	VCMPPS        $0, Z9, Z4, K2; \
	VMOVDQA32     Z10, K1, Z4; \
	VMOVDQA32     Z9, K2, Z4; \
	VEXTRACTI64X4 $1, Z4, Y5; \
	VPMOVZXDQ     Y4, first; \
	VPMOVZXDQ     Y5, second

// func floats8(vals *byte, h *uint64, n int)
TEXT ·floats8(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES
	VPBROADCASTQ constants<>+40(SB), Z15
	VPBROADCASTQ constants<>+56(SB), Z10
	VPXORQ       Z9, Z9, Z9

next:
	LOAD_FLOATS(0, Z0, Z1)
	LOAD_FLOATS(64, Z2, Z3)
	INT
	NEXT(32, 4)

DATA reversed<>+0(SB)/8, $0x0001020304050607
DATA reversed<>+8(SB)/8, $0x08090A0B0C0D0E0F
GLOBL reversed<>(SB), RODATA|NOPTR, $16

#define FILL(n, z) \
	MOVQ         $n, AX; \
	VPBROADCASTQ AX, z

// SHORTEN sets word to the fewest big-endian bytes of eight numbers and size to their number, and begins their hashes.
// It then hashes four bytes where there are that many, and leaves the others in word and size.
#define SHORTEN(at, hash, word, size) \
	VMOVDQU64 at(SI), word; \
	VPSRAQ    $63, word, Z4; \
	VPXORQ    word, Z4, Z4; \
	VPLZCNTQ  Z4, Z4; \
	VPSUBQ    Z24, Z4, Z4; \
	VPSRLQ    $3, Z4, Z4; \
	VPSUBQ    Z4, Z28, size; \
	VPSLLQ    $3, Z4, Z4; \
	VPSLLVQ   Z4, word, word; \
	VPSHUFB   Z31, word, word; \
	VPADDQ    at(DI), Z15, hash; \
	VPADDQ    size, hash, hash; \
	VPTESTMQ  Z27, size, K1; \
	VPANDQ    Z30, word, Z4; \
	VPMULLQ   Z11, Z4, Z4; \
	VPXORQ    hash, Z4, Z4; \
	VPROLQ    $23, Z4, Z4; \
	VPMULLQ   Z12, Z4, Z4; \
	VPADDQ    Z13, Z4, K1, hash; \
	VPSRLQ    $32, word, K1, word; \
	VPANDQ    Z26, size, size

// BYTE8 hashes the next byte of the words whose size is at least a number.
#define BYTE8(least, hash, word, size) \
	VPCMPUQ $5, least, size, K1; \
	VPANDQ  Z29, word, Z4; \
	VPSRLQ  $8, word, word; \
	VPMULLQ Z15, Z4, Z4; \
	VPXORQ  hash, Z4, Z4; \
	VPROLQ  $11, Z4, Z4; \
	VPMULLQ Z11, Z4, K1, hash

#define BYTES(least) \
	BYTE8(least, Z0, Z16, Z20); \
	BYTE8(least, Z1, Z17, Z21); \
	BYTE8(least, Z2, Z18, Z22); \
	BYTE8(least, Z3, Z19, Z23)

// func small8(vals *int64, h *uint64, n int)
TEXT ·small8(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES
	FILL(0x27D4EB2F165667C5, Z15) // prime5
	FILL(1, Z24)
	FILL(2, Z25)
	FILL(3, Z26)
	FILL(4, Z27)
	FILL(8, Z28)
	FILL(0xff, Z29)
	FILL(0xffffffff, Z30)
	VBROADCASTI32X4 reversed<>(SB), Z31

next:
	SHORTEN(0, Z0, Z16, Z20)
	SHORTEN(64, Z1, Z17, Z21)
	SHORTEN(128, Z2, Z18, Z22)
	SHORTEN(192, Z3, Z19, Z23)
	BYTES(Z24)
	BYTES(Z25)
	BYTES(Z26)
	FINISH
	NEXT(32, 8)

// Without AVX-512, two vectors of four numbers: Y0 and Y4 have the numbers, Y1 and Y5 the seeds and then the hashes.
// Their instructions alternate, because each one needs the result of the one before it.

#define PRIMES4 \
	VPBROADCASTQ constants<>+0(SB), Y8; \
	VPBROADCASTQ constants<>+8(SB), Y9; \
	VPBROADCASTQ constants<>+16(SB), Y10; \
	VPBROADCASTQ constants<>+24(SB), Y11; \
	VPSRLQ       $32, Y8, Y12; \
	VPSRLQ       $32, Y9, Y13; \
	VPSRLQ       $32, Y10, Y14

// MULTIPLY multiplies x and y by a prime; high is its upper half. AVX2 multiplies only numbers of 32 bits.
#define MULTIPLY(prime, high, x, y) \
	VPSHUFD  $0xF5, x, Y2; \
	VPSHUFD  $0xF5, y, Y6; \
	VPMULUDQ high, x, Y3; \
	VPMULUDQ high, y, Y7; \
	VPMULUDQ prime, Y2, Y2; \
	VPMULUDQ prime, Y6, Y6; \
	VPMULUDQ prime, x, x; \
	VPMULUDQ prime, y, y; \
	VPADDQ   Y3, Y2, Y2; \
	VPADDQ   Y7, Y6, Y6; \
	VPSLLQ   $32, Y2, Y2; \
	VPSLLQ   $32, Y6, Y6; \
	VPADDQ   Y2, x, x; \
	VPADDQ   Y6, y, y

#define ROTATE(n, x, y) \
	VPSLLQ $n, x, Y2; \
	VPSLLQ $n, y, Y6; \
	VPSRLQ $(64-n), x, x; \
	VPSRLQ $(64-n), y, y; \
	VPOR   Y2, x, x; \
	VPOR   Y6, y, y

#define FOLD(n) \
	VPSRLQ $n, Y1, Y2; \
	VPSRLQ $n, Y5, Y6; \
	VPXOR  Y2, Y1, Y1; \
	VPXOR  Y6, Y5, Y5

// SEED adds the seeds to Y15 and joins them with the numbers.
#define SEED \
	VPADDQ (DI), Y15, Y1; \
	VPADDQ 32(DI), Y15, Y5; \
	VPXOR  Y0, Y1, Y1; \
	VPXOR  Y4, Y5, Y5

#define FINISH4 \
	FOLD(33); \
	MULTIPLY(Y9, Y13, Y1, Y5); \
	FOLD(29); \
	MULTIPLY(Y10, Y14, Y1, Y5); \
	FOLD(32); \
	VMOVDQU Y1, (DI); \
	VMOVDQU Y5, 32(DI)

#define LONG4 \
	MULTIPLY(Y9, Y13, Y0, Y4); \
	ROTATE(31, Y0, Y4); \
	MULTIPLY(Y8, Y12, Y0, Y4); \
	SEED; \
	ROTATE(27, Y1, Y5); \
	MULTIPLY(Y8, Y12, Y1, Y5); \
	VPADDQ Y11, Y1, Y1; \
	VPADDQ Y11, Y5, Y5; \
	FINISH4

#define INT4 \
	MULTIPLY(Y8, Y12, Y0, Y4); \
	SEED; \
	ROTATE(23, Y1, Y5); \
	MULTIPLY(Y9, Y13, Y1, Y5); \
	VPADDQ Y10, Y1, Y1; \
	VPADDQ Y10, Y5, Y5; \
	FINISH4

// func longs4(vals *byte, h *uint64, n int)
TEXT ·longs4(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES4
	VPBROADCASTQ constants<>+32(SB), Y15

next:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y4
	LONG4
	NEXT(8, 8)

// DOUBLES makes all NaN in x equal, and the two zeros.
#define DOUBLES(x) \
	VXORPD       Y2, Y2, Y2; \
	VCMPPD       $4, Y2, x, Y3; \
	VANDPD       Y3, x, x; \
	VCMPPD       $3, x, x, Y3; \
	VBROADCASTSD constants<>+48(SB), Y2; \
	VBLENDVPD    Y3, Y2, x, x

// func doubles4(vals *byte, h *uint64, n int)
TEXT ·doubles4(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES4
	VPBROADCASTQ constants<>+32(SB), Y15

next:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y4
	DOUBLES(Y0)
	DOUBLES(Y4)
	LONG4
	NEXT(8, 8)

// func ints4(vals *byte, h *uint64, n int)
TEXT ·ints4(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES4
	VPBROADCASTQ constants<>+40(SB), Y15

next:
	VPMOVZXDQ (SI), Y0
	VPMOVZXDQ 16(SI), Y4
	INT4
	NEXT(8, 4)

// func floats4(vals *byte, h *uint64, n int)
TEXT ·floats4(SB), NOSPLIT, $0-24
	ARGUMENTS
	PRIMES4
	VPBROADCASTQ constants<>+40(SB), Y15

next:
	VMOVDQU      (SI), Y0
	VXORPS       Y2, Y2, Y2
	VCMPPS       $4, Y2, Y0, Y3
	VANDPS       Y3, Y0, Y0
	VCMPPS       $3, Y0, Y0, Y3
	VBROADCASTSD constants<>+56(SB), Y2
	VBLENDVPS    Y3, Y2, Y0, Y0
	VEXTRACTI128 $1, Y0, X4
	VPMOVZXDQ    X0, Y0
	VPMOVZXDQ    X4, Y4
	INT4
	NEXT(8, 4)
