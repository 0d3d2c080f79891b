/* The code that is copied into the vDSO of each program. It never runs in the supervisor.
   `vdso.rs` has the offset of each `.org`, and fills in the first five words. */
.pushsection .rodata.klamm_virtual_time_stub, "a"
.balign 16
.globl klamm_virtual_time_stub
.hidden klamm_virtual_time_stub
klamm_virtual_time_stub:

.Loffset_address: .quad 0   /* The address of the offset: in the shared page, or else the next word. */
.quad 0                     /* The offset when the program started. */
.Lkernel_clock_gettime: .quad 0
.Lkernel_gettimeofday: .quad 0
.Lpage_id: .quad 0

/* Attaches the shared page before the program starts. The supervisor stops this call, and restores
   the program's registers when it returns. */
.org klamm_virtual_time_stub + 48
    mov eax, 30             /* shmat */
    mov rdi, [rip + .Lpage_id]
    xor esi, esi
    mov edx, 0x1000         /* SHM_RDONLY */
    mov r10d, {marker}
    syscall
    ud2

/* int clock_gettime(clockid_t clock, struct timespec *time) */
.org klamm_virtual_time_stub + 96
.Lclock_gettime:
    endbr64
    mov eax, {wall_clocks}
    cmp edi, 32
    jae 2f
    bt eax, edi
    jnc 2f
    push rsi
    call [rip + .Lkernel_clock_gettime]
    pop rsi
    test eax, eax
    jnz 1f
    mov rax, [rip + .Loffset_address]
    mov rax, [rax]
    add rax, [rsi + 8]
    xor edx, edx
    mov ecx, 1000000000
    div rcx
    add [rsi], rax
    mov [rsi + 8], rdx
    xor eax, eax
1:  ret
2:  jmp [rip + .Lkernel_clock_gettime]

/* int gettimeofday(struct timeval *time, struct timezone *zone) */
.org klamm_virtual_time_stub + 208
    endbr64
    test rdi, rdi
    jz 1f
    push rsi
    push rdi
    push rdi                /* Aligns the stack. */
    mov rsi, rdi
    xor edi, edi            /* CLOCK_REALTIME */
    call .Lclock_gettime
    pop rdi
    pop rdi
    pop rsi
    mov rax, [rdi + 8]
    xor edx, edx
    mov ecx, 1000
    div rcx
    mov [rdi + 8], rax
1:  xor edi, edi
    jmp [rip + .Lkernel_gettimeofday]

/* time_t time(time_t *time) */
.org klamm_virtual_time_stub + 288
    endbr64
    push rdi
    sub rsp, 16
    mov rsi, rsp
    xor edi, edi            /* CLOCK_REALTIME */
    call .Lclock_gettime
    pop rax
    pop rcx
    pop rdi
    test rdi, rdi
    jz 1f
    mov [rdi], rax
1:  ret

.org klamm_virtual_time_stub + {size}
.popsection
