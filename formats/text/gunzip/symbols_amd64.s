//go:build !sluice_noasm

#include "go_asm.h"
#include "textflag.h"

#define BITS  AX  // the next bits of the input
#define COUNT BX  // bits 0 to 5: how many of them are located before IN
#define ENTRY DX
#define IN    SI
#define OUT   DI
#define BUF   R8
#define FIRST R9
#define INEND R10
#define LIMIT R11
#define LEN   R12
#define DIST  R13
#define FROM  R14

// REFILL makes all bits of BITS valid. A match takes at most 48, so the next entry can be loaded before the next REFILL.
#define REFILL \
	SHLXQ COUNT, (IN), CX \
	ORQ   CX, BITS        \
	MOVL  COUNT, CX       \
	NOTL  CX              \
	SHRL  $3, CX          \
	ANDL  $7, CX          \
	ADDQ  CX, IN          \
	ORL   $56, COUNT

#define FIND(TABLE, WIDTH) \
	MOVL BITS, CX           \
	ANDL $((1<<WIDTH)-1), CX \
	MOVL TABLE(BUF)(CX*4), ENTRY

#define FOLLOW(TABLE, WIDTH) \
	BZHIL ENTRY, BITS, CX \
	SHRL  $WIDTH, CX       \
	SHRL  $16, ENTRY      \
	ADDL  ENTRY, CX       \
	MOVL  TABLE(BUF)(CX*4), ENTRY

#define CONSUME \
	SHRXQ ENTRY, BITS, BITS \
	SUBL  ENTRY, COUNT

#define VALUE(TO) \
	BZHIQ ENTRY, BITS, TO \
	CONSUME               \
	RORXL $8, ENTRY, CX   \
	SHRXL CX, TO, TO      \
	SHRL  $16, ENTRY      \
	ADDL  ENTRY, TO

#define LITERAL \
	CONSUME           \
	SHRL $16, ENTRY   \
	MOVB ENTRY, (OUT) \
	INCQ OUT          \
	FIND(buffers_literals, const_literalBits)

// func decodeSymbols(z *Reader, b *buffers) (ok bool)
TEXT ·decodeSymbols(SB), NOSPLIT, $0-17
	MOVQ z+0(FP), CX
	MOVQ b+8(FP), BUF
	MOVB $1, ok+16(FP)
	LEAQ buffers_out(BUF), OUT
	MOVQ OUT, FIRST
	MOVQ OUT, LIMIT
	ADDQ Reader_written(CX), OUT
	ADDQ Reader_first(CX), FIRST
	ADDQ Reader_limit(CX), LIMIT
	LEAQ (buffers_in-const_inSpare)(BUF), INEND
	ADDQ Reader_end(CX), INEND
	MOVQ Reader_pos(CX), ENTRY
	MOVQ ENTRY, IN
	SHRQ $3, IN
	LEAQ buffers_in(BUF)(IN*1), IN
	XORL BITS, BITS
	XORL COUNT, COUNT
	REFILL
	ANDL $7, ENTRY
	CONSUME
	FIND(buffers_literals, const_literalBits)
	PCALIGN $32

next:
	CMPQ IN, INEND
	JAE  done
	CMPQ OUT, LIMIT
	JAE  done
	REFILL

found:
	TESTL ENTRY, ENTRY
	JMI   literal
	TESTL $(const_isLink|const_isEnd|const_isInvalid), ENTRY
	JNZ   rareLength
	VALUE(LEN)
	FIND(buffers_distances, const_distanceBits)
	TESTL $(const_isLink|const_isInvalid), ENTRY
	JNZ   rareDistance

distance:
	VALUE(DIST)
	FIND(buffers_literals, const_literalBits)
	MOVQ  OUT, FROM
	SUBQ  DIST, FROM
	CMPQ  FROM, FIRST
	JLT   invalid
	CMPL  DIST, LEN
	JB    overlaps
	MOVOU (FROM), X0
	MOVOU X0, (OUT)
	MOVQ  OUT, CX
	ADDQ  LEN, OUT
	CMPL  LEN, $16
	JBE   next

long:
	MOVOU 16(FROM), X0
	MOVOU 32(FROM), X1
	MOVOU X0, 16(CX)
	MOVOU X1, 32(CX)
	ADDQ  $32, FROM
	ADDQ  $32, CX
	SUBQ  $32, LEN
	CMPQ  LEN, $16
	JGT   long
	JMP   next
	PCALIGN $32

literal:
	LITERAL
	JMP next

	// The match repeats its own bytes. Each copy doubles the distance, until that is 16.
overlaps:
	MOVQ OUT, CX
	ADDQ LEN, OUT

repeat:
	MOVOU (FROM), X0
	MOVOU X0, (CX)
	CMPQ  DIST, $16
	JAE   far
	ADDQ  DIST, CX
	ADDQ  DIST, DIST
	JMP   repeated

far:
	ADDQ $16, FROM
	ADDQ $16, CX

repeated:
	CMPQ CX, OUT
	JB   repeat
	JMP  next

rareLength:
	TESTL $const_isLink, ENTRY
	JZ    done
	FOLLOW(buffers_literals, const_literalBits)
	JMP   found

rareDistance:
	TESTL $const_isLink, ENTRY
	JZ    invalid
	FOLLOW(buffers_distances, const_distanceBits)
	TESTL $const_isInvalid, ENTRY
	JZ    distance

invalid:
	MOVB $0, ok+16(FP)

done:
	MOVQ z+0(FP), CX
	SUBQ BUF, OUT
	SUBQ $buffers_out, OUT
	MOVQ OUT, Reader_written(CX)
	SUBQ BUF, IN
	SUBQ $buffers_in, IN
	SHLQ $3, IN
	ANDL $63, COUNT
	SUBQ COUNT, IN
	MOVQ IN, Reader_pos(CX)
	RET
