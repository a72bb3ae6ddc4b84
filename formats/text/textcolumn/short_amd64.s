//go:build !sluice_noasm

#include "go_asm.h"
#include "textflag.h"

// These functions convert four numbers of at most 8 bytes at a time, each in a quarter of a vector.

#define FILL(VALUE, TO) \
	MOVQ         VALUE, AX \
	VMOVQ        AX, X0    \
	VPBROADCASTQ X0, TO

// BEGIN has the Fields in AX and the first one in CX. Y8 gets the largest position and size-1 of a field.
#define BEGIN \
	MOVQ Fields_List(AX), SI      \
	LEAQ (SI)(CX*8), SI           \
	MOVQ Fields_Width(AX), R8     \
	SHLQ $3, R8                   \
	LEAQ (R8)(R8*2), R13          \
	MOVQ Fields_Text(AX), R9      \
	MOVQ (Fields_Text+8)(AX), R10 \
	SUBQ $8, R10                  \
	JLT  done                     \
	ANDQ $~31, R11                \
	JZ   done                     \
	ADDQ DI, R11                  \
	MOVQ $(7<<32), AX             \
	ORQ  AX, R10                  \
	FILL(R10, Y8)                 \
	FILL($(const_flagQuoted<<32), Y9) \
	FILL($(1<<32), Y10)           \
	FILL($const_zeros, Y11)       \
	FILL($56, Y12)                \
	FILL($0x7676767676767676, Y13) \
	VPXOR Y14, Y14, Y14

#define FOUR(A, B, C, D, TO) \
	VPBROADCASTQ A, TO             \
	VPBROADCASTQ B, Y2             \
	VPBROADCASTQ C, Y3             \
	VPBROADCASTQ D, Y4             \
	VPBLENDD     $0x0c, Y2, TO, TO \
	VPBLENDD     $0xc0, Y4, Y3, Y3 \
	VPBLENDD     $0xf0, Y3, TO, TO

// DIGITS sets Y0 to the bytes of the fields without a sign, less the character 0, aligned at the highest byte; Y7 to -1 for
// a minus; and high bits of Y6 for an unnecessary zero or a minus alone.
#define DIGITS \
	FOUR((SI), (SI)(R8*1), (SI)(R8*2), (SI)(R13*1), Y1) \
	VPANDN   Y1, Y9, Y1                      \
	VPSUBD   Y10, Y1, Y1                     \
	VPMINUD  Y8, Y1, Y2                      \
	VPXOR    Y1, Y2, Y2                      \
	VPTEST   Y2, Y2                          \
	JNZ      done                            \
	MOVL     (SI), AX                        \
	MOVL     (SI)(R8*1), BX                  \
	MOVL     (SI)(R8*2), CX                  \
	MOVL     (SI)(R13*1), DX                 \
	FOUR((R9)(AX*1), (R9)(BX*1), (R9)(CX*1), (R9)(DX*1), Y0) \
	VPXOR    Y11, Y0, Y0                     \
	VPSLLQ   $56, Y0, Y7                     \
	VPCMPEQQ numberTables_minus(R12), Y7, Y7 \
	VPAND    numberTables_eight(R12), Y7, Y2 \
	VPSRLVQ  Y2, Y0, Y0                      \
	VPSRLQ   $29, Y1, Y1                     \
	VPSUBQ   Y2, Y1, Y1                      \
	VPAND    numberTables_padded(R12), Y0, Y6 \
	VPCMPEQQ Y14, Y6, Y6                     \
	VPOR     Y1, Y6, Y6                      \
	VPSUBQ   Y1, Y12, Y1                     \
	VPSLLVQ  Y1, Y0, Y0

// VALUES replaces the digits in Y0 with their numbers.
#define VALUES \
	VPADDUSB   Y13, Y0, Y1                        \
	VPOR       Y6, Y1, Y1                         \
	VPMOVMSKB  Y1, AX                             \
	TESTL      AX, AX                             \
	JNZ        done                               \
	VPMADDUBSW numberTables_tens(R12), Y0, Y0     \
	VPMADDWD   numberTables_hundreds(R12), Y0, Y0 \
	VPMULUDQ   numberTables_myriad(R12), Y0, Y1   \
	VPSRLQ     $32, Y0, Y0                        \
	VPADDQ     Y1, Y0, Y0

#define STORE \
	PREFETCHT0 512(DI)     \
	VMOVDQU Y0, (DI)       \
	LEAQ    (SI)(R8*4), SI \
	ADDQ    $32, DI        \
	CMPQ    DI, R11        \
	JB      next

// func shortInts(out []byte, f *Fields, first int, t *numberTables) int
TEXT ·shortInts(SB), NOSPLIT, $0-56
	MOVQ out_base+0(FP), DI
	MOVQ out_len+8(FP), R11
	MOVQ f+24(FP), AX
	MOVQ first+32(FP), CX
	MOVQ t+40(FP), R12
	BEGIN
	PCALIGN $32

next:
	DIGITS
	VALUES
	VPXOR  Y7, Y0, Y0
	VPSUBQ Y7, Y0, Y0
	STORE

done:
	SUBQ out_base+0(FP), DI
	SHRQ $3, DI
	MOVQ DI, ret+48(FP)
	VZEROUPPER
	RET

// DOUBLES converts the lower halves of four numbers, as the last bits of 2^52.
#define DOUBLES(Y) \
	VPBLENDD $0xaa, numberTables_large(R12), Y, Y \
	VSUBPD   numberTables_large(R12), Y, Y

// func shortFloats(out []byte, f *Fields, first int, t *numberTables) int
TEXT ·shortFloats(SB), NOSPLIT, $0-56
	MOVQ out_base+0(FP), DI
	MOVQ out_len+8(FP), R11
	MOVQ f+24(FP), AX
	MOVQ first+32(FP), CX
	MOVQ t+40(FP), R12
	BEGIN
	PCALIGN $32

next:
	DIGITS

	// Y5 selects the bytes after the first point. The bytes before it move by one. A point at the end is refused.
	VPCMPEQB  numberTables_points(R12), Y0, Y1
	VPSRLQ    $56, Y1, Y2
	VPOR      Y2, Y6, Y6
	VPSUBQ    Y1, Y14, Y5
	VPOR      Y1, Y5, Y5
	VPSLLQ    $8, Y5, Y5
	VPCMPEQQ  Y14, Y1, Y1
	VPOR      Y5, Y1, Y1
	VPSLLQ    $8, Y0, Y2
	VPBLENDVB Y1, Y0, Y2, Y0
	VALUES
	VPABSB    Y5, Y5
	VPSADBW   Y14, Y5, Y5
	VPERMD    numberTables_powers(R12), Y5, Y5
	DOUBLES(Y0)
	DOUBLES(Y5)
	VDIVPD    Y5, Y0, Y0
	VPSLLQ    $63, Y7, Y7
	VPOR      Y7, Y0, Y0
	STORE

done:
	SUBQ out_base+0(FP), DI
	SHRQ $3, DI
	MOVQ DI, ret+48(FP)
	VZEROUPPER
	RET
