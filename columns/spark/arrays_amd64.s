//go:build !sluice_noasm

#include "go_asm.h"
#include "textflag.h"

// XXHashBytes of eight byte arrays at a time, with AVX-512. A mask selects the arrays that take a step, so no branch
// depends on the length of a single array. stripes8 processes the stripes of 32 bytes, and tails8 the bytes after them.

DATA primes<>+0(SB)/8, $0x9E3779B185EBCA87
DATA primes<>+8(SB)/8, $0xC2B2AE3D27D4EB4F
DATA primes<>+16(SB)/8, $0x165667B19E3779F9
DATA primes<>+24(SB)/8, $0x85EBCA77C2B2AE63
DATA primes<>+32(SB)/8, $0x27D4EB2F165667C5
GLOBL primes<>(SB), RODATA|NOPTR, $40

// What the four accumulators add to the seed: prime1 + prime2, prime2, 0 and -prime1.
DATA starts<>+0(SB)/8, $0x60EA27EEADC0B5D6
DATA starts<>+8(SB)/8, $0xC2B2AE3D27D4EB4F
DATA starts<>+16(SB)/8, $0
DATA starts<>+24(SB)/8, $0x61C8864E7A143579
GLOBL starts<>(SB), RODATA|NOPTR, $32

// Lane numbers, one in each byte: four times two neighbours, and the two permutations of TRANSPOSE.
DATA lanes<>+0(SB)/8, $0x0101010100000000
DATA lanes<>+8(SB)/8, $0x0303030302020202
DATA lanes<>+16(SB)/8, $0x0505050504040404
DATA lanes<>+24(SB)/8, $0x0707070706060606
DATA lanes<>+32(SB)/8, $0x0D0905010C080400
DATA lanes<>+40(SB)/8, $0x0F0B07030E0A0602
GLOBL lanes<>(SB), RODATA|NOPTR, $48

#define HASH Z1
#define LENGTHS Z3
#define PRIME1 Z11
#define PRIME2 Z12
#define PRIME3 Z13
#define PRIME4 Z14
#define PRIME5 Z16
#define EVEN Z17
#define ODD Z18
#define STARTS Z19
#define STRIPE Z20
#define OFFSET Z21
#define LIMIT Z22

#define CONSTANT(n, z) \
	MOVQ         $n, AX; \
	VPBROADCASTQ AX, z

// LOAD reads 32 bytes of two arrays. y is the lower half of z.
#define LOAD(base, first, second, y, z) \
	VMOVDQU      4(base)(first*1), y; \
	VINSERTI64X4 $1, 4(base)(second*1), z, z

// START sets the accumulators of two arrays, and gives each accumulator the length of its array.
#define START(at, accumulators, lengths) \
	VPMOVZXBQ lanes<>+at(SB), Z0; \
	VPERMQ    HASH, Z0, accumulators; \
	VPADDQ    STARTS, accumulators, accumulators; \
	VPERMQ    LENGTHS, Z0, lengths

// ROUND is xxRound for the accumulators of two arrays, as far as they reach OFFSET.
#define ROUND(first, second, accumulators, lengths) \
	LOAD(DX, first, second, Y0, Z0); \
	VPCMPUQ $5, OFFSET, lengths, K1; \
	VPMULLQ PRIME2, Z0, Z0; \
	VPADDQ  accumulators, Z0, Z0; \
	VPROLQ  $31, Z0, Z0; \
	VPMULLQ PRIME1, Z0, K1, accumulators

// TRANSPOSE changes Z4 to Z7 from four words of two arrays to one word of eight arrays.
#define TRANSPOSE \
	VMOVDQA64  Z4, Z0; \
	VPERMT2Q   Z5, EVEN, Z0; \
	VPERMT2Q   Z5, ODD, Z4; \
	VMOVDQA64  Z6, Z2; \
	VPERMT2Q   Z7, EVEN, Z2; \
	VPERMT2Q   Z7, ODD, Z6; \
	VSHUFI64X2 $0xEE, Z6, Z4, Z7; \
	VSHUFI64X2 $0x44, Z6, Z4, Z6; \
	VSHUFI64X2 $0xEE, Z2, Z0, Z5; \
	VSHUFI64X2 $0x44, Z2, Z0, Z4

// MIX is xxRound(0, z).
#define MIX(z) \
	VPMULLQ PRIME2, z, z; \
	VPROLQ  $31, z, z; \
	VPMULLQ PRIME1, z, z

// MERGE is xxMerge of z into Z2.
#define MERGE(z) \
	MIX(z); \
	VPXORQ  z, Z2, Z2; \
	VPMULLQ PRIME1, Z2, Z2; \
	VPADDQ  PRIME4, Z2, Z2

// SKIP moves a position behind the whole stripes of its array.
#define SKIP(position) \
	MOVL (SI)(position*1), AX; \
	ANDL $-32, AX; \
	ADDQ AX, position

#define FOLD(n) \
	VPSRLQ $n, HASH, Z2; \
	VPXORQ Z2, HASH, HASH

// func stripes8(data *byte, size int, pos *uint32, h *uint64, n int, tails *tail) int
TEXT ·stripes8(SB), NOSPLIT, $0-56
	MOVQ data+0(FP), SI
	XORQ CX, CX

	VPBROADCASTQ    primes<>+0(SB), PRIME1
	VPBROADCASTQ    primes<>+8(SB), PRIME2
	VPBROADCASTQ    primes<>+24(SB), PRIME4
	VPBROADCASTQ    primes<>+32(SB), PRIME5
	VPMOVZXBQ       lanes<>+32(SB), EVEN
	VPMOVZXBQ       lanes<>+40(SB), ODD
	VBROADCASTI64X4 starts<>(SB), STARTS
	CONSTANT(32, STRIPE)

	// A read takes 32 bytes, and begins after the length and at most at the end of the longest array.
	MOVQ         size+8(FP), AX
	SUBQ         $36, AX
	VPBROADCASTQ AX, LIMIT

next:
	MOVQ      pos+16(FP), DI
	LEAQ      (DI)(CX*4), DI
	VPMOVZXDQ (DI), Z9
	VPCMPQ    $6, LIMIT, Z9, K1
	KORTESTB  K1, K1
	JNZ       end

	MOVL        0(DI), R8
	MOVL        4(DI), R9
	MOVL        8(DI), R10
	MOVL        12(DI), R11
	MOVL        16(DI), R12
	MOVL        20(DI), R13
	MOVL        24(DI), R14
	MOVL        28(DI), DI
	VMOVD       (SI)(R8*1), X0
	VMOVD       (SI)(R12*1), X2
	VPINSRD     $1, (SI)(R9*1), X0, X0
	VPINSRD     $1, (SI)(R13*1), X2, X2
	VPINSRD     $2, (SI)(R10*1), X0, X0
	VPINSRD     $2, (SI)(R14*1), X2, X2
	VPINSRD     $3, (SI)(R11*1), X0, X0
	VPINSRD     $3, (SI)(DI*1), X2, X2
	VINSERTI128 $1, X2, Y0, Y3
	VPMOVZXDQ   Y3, LENGTHS

	// BX is the largest length.
	VPMAXUD      X2, X0, X0
	VPSHUFD      $0x4E, X0, X2
	VPMAXUD      X2, X0, X0
	VPSHUFD      $0xB1, X0, X2
	VPMAXUD      X2, X0, X0
	VMOVD        X0, BX
	VPBROADCASTQ BX, Z0
	VPADDQ       Z0, Z9, Z9
	VPCMPQ       $6, LIMIT, Z9, K1
	KORTESTB     K1, K1
	JNZ          end

	MOVQ      h+24(FP), AX
	VMOVDQU64 (AX)(CX*8), HASH
	SHRQ      $5, BX
	JNZ       long
	VPADDQ    PRIME5, HASH, HASH
	JMP       rest

long:
	START(0, Z4, Z23)
	START(8, Z5, Z24)
	START(16, Z6, Z25)
	START(24, Z7, Z26)
	VMOVDQA64 STRIPE, OFFSET
	MOVQ      SI, DX

stripe:
	ROUND(R8, R9, Z4, Z23)
	ROUND(R10, R11, Z5, Z24)
	ROUND(R12, R13, Z6, Z25)
	ROUND(R14, DI, Z7, Z26)
	VPADDQ STRIPE, OFFSET, OFFSET
	ADDQ   $32, DX
	DECQ   BX
	JNZ    stripe

	TRANSPOSE
	VPROLQ    $1, Z4, Z2
	VPROLQ    $7, Z5, Z0
	VPADDQ    Z0, Z2, Z2
	VPROLQ    $12, Z6, Z0
	VPADDQ    Z0, Z2, Z2
	VPROLQ    $18, Z7, Z0
	VPADDQ    Z0, Z2, Z2
	MERGE(Z4)
	MERGE(Z5)
	MERGE(Z6)
	MERGE(Z7)
	VPCMPUQ   $5, STRIPE, LENGTHS, K1
	VPADDQ    PRIME5, HASH, HASH
	VMOVDQA64 Z2, K1, HASH
	SKIP(R8)
	SKIP(R9)
	SKIP(R10)
	SKIP(R11)
	SKIP(R12)
	SKIP(R13)
	SKIP(R14)
	SKIP(DI)

rest:
	VPADDQ    LENGTHS, HASH, HASH
	LOAD(SI, R8, R9, Y4, Z4)
	LOAD(SI, R10, R11, Y5, Z5)
	LOAD(SI, R12, R13, Y6, Z6)
	LOAD(SI, R14, DI, Y7, Z7)
	TRANSPOSE
	CONSTANT(31, Z0)
	VPANDQ    Z0, LENGTHS, Z9

	IMUL3Q    $(tail__size/8), CX, AX
	ADDQ      tails+40(FP), AX
	VMOVDQU64 Z4, tail_words+0(AX)
	VMOVDQU64 Z5, tail_words+64(AX)
	VMOVDQU64 Z6, tail_words+128(AX)
	VMOVDQU64 Z7, tail_words+192(AX)
	VMOVDQU64 Z9, tail_lengths(AX)
	MOVQ      h+24(FP), AX
	VMOVDQU64 HASH, (AX)(CX*8)
	ADDQ      $8, CX
	CMPQ      CX, n+32(FP)
	JL        next

end:
	VZEROUPPER
	MOVQ CX, ret+48(FP)
	RET

// A step needs the result of the step before it, and a multiplication takes 15 cycles. So each step is a loop over all
// tails, whose iterations overlap in the processor. A step that no tail needs is left out. Every step takes its bytes
// from the first word of a tail, and leaves the following bytes there.

#define LONGEST Z23
#define MOST_BYTES Z24
#define ANY Z25
#define LEAST Z26
#define STEP Z27
#define THREE Z28

#define NEXT(loop) \
	ADDQ $64, DI; \
	ADDQ $tail__size, SI; \
	SUBQ $8, CX; \
	JG   loop

// UNLESS jumps to a label unless a lane of z is at least LEAST.
#define UNLESS(z, label) \
	VPCMPUQ  $5, LEAST, z, K1; \
	KORTESTB K1, K1; \
	JZ       label

// func tails8(h *uint64, n int, tails *tail)
TEXT ·tails8(SB), NOSPLIT, $0-24
// FIRST begins a loop over the tails in SI and their hashes in DI. It follows TEXT, so that vet finds its arguments.
#define FIRST \
	MOVQ h+0(FP), DI; \
	MOVQ n+8(FP), CX; \
	MOVQ tails+16(FP), SI

	VPBROADCASTQ primes<>+0(SB), PRIME1
	VPBROADCASTQ primes<>+8(SB), PRIME2
	VPBROADCASTQ primes<>+16(SB), PRIME3
	VPBROADCASTQ primes<>+24(SB), PRIME4
	VPBROADCASTQ primes<>+32(SB), PRIME5
	CONSTANT(3, THREE)
	VPXORQ       LONGEST, LONGEST, LONGEST
	VPXORQ       MOST_BYTES, MOST_BYTES, MOST_BYTES
	VPXORQ       ANY, ANY, ANY
	FIRST

measure:
	VMOVDQU64 tail_lengths(SI), LENGTHS
	VPMAXUD   LENGTHS, LONGEST, LONGEST
	VPORQ     LENGTHS, ANY, ANY
	VPANDQ    THREE, LENGTHS, Z0
	VPMAXUD   Z0, MOST_BYTES, MOST_BYTES
	NEXT(measure)

	// xxWord, up to three times. BX is the offset of the next word.
	CONSTANT(8, STEP)
	VMOVDQA64 STEP, LEAST
	MOVQ      $64, BX

words:
	UNLESS(LONGEST, half)
	FIRST

word:
	VPCMPUQ   $2, tail_lengths(SI), LEAST, K1
	VMOVDQU64 tail_words(SI), Z0
	VMOVDQU64 tail_words(SI)(BX*1), Z2
	VMOVDQU64 Z2, K1, tail_words(SI)
	MIX(Z0)
	VPXORQ    (DI), Z0, Z0
	VPROLQ    $27, Z0, Z0
	VPMULLQ   PRIME1, Z0, Z0
	VPADDQ    PRIME4, Z0, Z0
	VMOVDQU64 Z0, K1, (DI)
	NEXT(word)
	VPADDQ    STEP, LEAST, LEAST
	ADDQ      $64, BX
	JMP       words

	// Four bytes.
half:
	CONSTANT(4, LEAST)
	VPANDQ LEAST, ANY, ANY
	UNLESS(ANY, single)
	CONSTANT(0xFFFFFFFF, Z10)
	FIRST

four:
	VPTESTMQ  tail_lengths(SI), LEAST, K1
	VMOVDQU64 tail_words(SI), Z0
	VPSRLQ    $32, Z0, Z2
	VMOVDQU64 Z2, K1, tail_words(SI)
	VPANDQ    Z10, Z0, Z0
	VPMULLQ   PRIME1, Z0, Z0
	VPXORQ    (DI), Z0, Z0
	VPROLQ    $23, Z0, Z0
	VPMULLQ   PRIME2, Z0, Z0
	VPADDQ    PRIME3, Z0, Z0
	VMOVDQU64 Z0, K1, (DI)
	NEXT(four)

	// One byte, up to three times.
single:
	CONSTANT(255, Z10)
	CONSTANT(1, STEP)
	VMOVDQA64 STEP, LEAST

bytes:
	UNLESS(MOST_BYTES, finish)
	FIRST

one:
	VPANDQ    tail_lengths(SI), THREE, Z0
	VPCMPUQ   $5, LEAST, Z0, K1
	VMOVDQU64 tail_words(SI), Z0
	VPSRLQ    $8, Z0, Z2
	VMOVDQU64 Z2, tail_words(SI)
	VPANDQ    Z10, Z0, Z0
	VPMULLQ   PRIME5, Z0, Z0
	VPXORQ    (DI), Z0, Z0
	VPROLQ    $11, Z0, Z0
	VPMULLQ   PRIME1, Z0, Z0
	VMOVDQU64 Z0, K1, (DI)
	NEXT(one)
	VPADDQ    STEP, LEAST, LEAST
	JMP       bytes

	// xxFinish
finish:
	FIRST

last:
	VMOVDQU64 (DI), HASH
	FOLD(33)
	VPMULLQ   PRIME2, HASH, HASH
	FOLD(29)
	VPMULLQ   PRIME3, HASH, HASH
	FOLD(32)
	VMOVDQU64 HASH, (DI)
	NEXT(last)
	VZEROUPPER
	RET
