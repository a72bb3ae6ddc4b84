//go:build !sluice_noasm

#include "textflag.h"

// XXHashBytes of many byte arrays, for processors without AVX-512. The steps for the last 15 bytes are all computed, and
// conditional moves select among them: branches on the lengths of texts are mispredicted. Without calls and branches
// the processor works on several arrays at a time, which hides the latency of the multiplications.

DATA primes<>+0(SB)/8, $0x9E3779B185EBCA87
DATA primes<>+8(SB)/8, $0xC2B2AE3D27D4EB4F
DATA primes<>+16(SB)/8, $0x165667B19E3779F9
DATA primes<>+24(SB)/8, $0x85EBCA77C2B2AE63
DATA primes<>+32(SB)/8, $0x27D4EB2F165667C5
GLOBL primes<>(SB), RODATA|NOPTR, $40

#define PRIME1 R13
#define PRIME2 R14
#define PRIME3 primes<>+16(SB)
#define PRIME4 primes<>+24(SB)
#define PRIME5 R12

// AX is the hash, BX points to the next bytes, and the low bits of CX are the number of bytes that are left.

#define ROUND(acc, at) \
	MOVQ  at(BX), DX; \
	IMULQ PRIME2, DX; \
	ADDQ  DX, acc; \
	ROLQ  $31, acc; \
	IMULQ PRIME1, acc

// MIX sets x to xxRound(0, x) ^ AX.
#define MIX(x) \
	IMULQ PRIME2, x; \
	ROLQ  $31, x; \
	IMULQ PRIME1, x; \
	XORQ  AX, x

#define MERGE(acc) \
	MIX(acc); \
	IMULQ PRIME1, acc; \
	ADDQ  PRIME4, acc; \
	MOVQ  acc, AX

// WORD8 sets DX to xxWord of the hash and the eight bytes at an offset.
#define WORD8(at) \
	MOVQ  at(BX), DX; \
	MIX(DX); \
	ROLQ  $27, DX; \
	IMULQ PRIME1, DX; \
	ADDQ  PRIME4, DX

// BYTE1 sets to to the hash from, with the byte at an offset added.
#define BYTE1(at, from, to) \
	MOVBLZX at(BX)(R8*1), to; \
	IMULQ   PRIME5, to; \
	XORQ    from, to; \
	ROLQ    $11, to; \
	IMULQ   PRIME1, to

#define FOLD(n) \
	MOVQ AX, DX; \
	SHRQ $n, DX; \
	XORQ DX, AX

// func arrays1(data *byte, size int, pos *uint32, h *uint64, n int) int
TEXT ·arrays1(SB), NOSPLIT, $8-48
	MOVQ pos+16(FP), SI
	MOVQ h+24(FP), DI
	MOVQ n+32(FP), AX
	LEAQ (SI)(AX*4), AX
	MOVQ AX, end-8(SP)
	MOVQ primes<>+0(SB), PRIME1
	MOVQ primes<>+8(SB), PRIME2
	MOVQ primes<>+32(SB), PRIME5

next:
	// The length takes 4 bytes, and up to 8 are read after the array.
	MOVL (SI), BX
	LEAQ 12(BX), DX
	CMPQ DX, size+8(FP)
	JGT  done
	ADDQ data+0(FP), BX
	MOVL (BX), CX
	ADDQ CX, DX
	CMPQ DX, size+8(FP)
	JGT  done
	ADDQ $4, BX
	MOVQ (DI), AX
	CMPQ CX, $16
	JAE  long
	ADDQ PRIME5, AX
	ADDQ CX, AX

rest:
	WORD8(0)
	MOVL    CX, R8
	ANDL    $8, R8
	CMOVQNE DX, AX

	MOVL    (BX)(R8*1), DX
	IMULQ   PRIME1, DX
	XORQ    AX, DX
	ROLQ    $23, DX
	IMULQ   PRIME2, DX
	ADDQ    PRIME3, DX
	TESTL   $4, CX
	CMOVQNE DX, AX

	MOVL    CX, R8
	ANDL    $12, R8
	BYTE1(0, AX, R9)
	BYTE1(1, R9, R10)
	BYTE1(2, R10, R11)
	TESTL   $1, CX
	CMOVQNE R9, AX
	CMOVQNE R11, R10
	TESTL   $2, CX
	CMOVQNE R10, AX

	FOLD(33)
	IMULQ PRIME2, AX
	FOLD(29)
	IMULQ PRIME3, AX
	FOLD(32)
	MOVQ  AX, (DI)
	ADDQ  $4, SI
	ADDQ  $8, DI
	CMPQ  SI, end-8(SP)
	JB    next

done:
	SUBQ pos+16(FP), SI
	SHRQ $2, SI
	MOVQ SI, ret+40(FP)
	RET

long:
	CMPQ CX, $32
	JAE  stripes
	ADDQ PRIME5, AX

words:
	ADDQ  CX, AX
	TESTL $16, CX
	JEQ   rest
	WORD8(0)
	MOVQ  DX, AX
	WORD8(8)
	MOVQ  DX, AX
	ADDQ  $16, BX
	JMP   rest

stripes:
	LEAQ (AX)(PRIME2*1), R9
	LEAQ (R9)(PRIME1*1), R8
	MOVQ AX, R10
	MOVQ AX, R11
	SUBQ PRIME1, R11
	LEAQ -32(BX)(CX*1), AX

stripe:
	ROUND(R8, 0)
	ROUND(R9, 8)
	ROUND(R10, 16)
	ROUND(R11, 24)
	ADDQ $32, BX
	CMPQ BX, AX
	JBE  stripe

	MOVQ R8, AX
	ROLQ $1, AX
	MOVQ R9, DX
	ROLQ $7, DX
	ADDQ DX, AX
	MOVQ R10, DX
	ROLQ $12, DX
	ADDQ DX, AX
	MOVQ R11, DX
	ROLQ $18, DX
	ADDQ DX, AX
	MERGE(R8)
	MERGE(R9)
	MERGE(R10)
	MERGE(R11)
	JMP  words
