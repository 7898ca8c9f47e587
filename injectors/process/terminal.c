#include "terminal.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <termios.h>
#include <unistd.h>

/* The offsets of the halves of a 64-bit member of struct seccomp_data. */
#define LOW(member)  (offsetof(struct seccomp_data, member) + (BYTE_ORDER == LITTLE_ENDIAN ? 0 : 4))
#define HIGH(member) (offsetof(struct seccomp_data, member) + (BYTE_ORDER == LITTLE_ENDIAN ? 4 : 0))

static bool open_pseudo_terminal(int ends[static 2])
{
    struct termios settings;
    const int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (master < 0)
        return false;
    const int slave = unlockpt(master) == 0 ? ioctl(master, TIOCGPTPEER, O_WRONLY | O_NOCTTY | O_CLOEXEC) : -1;
    if (slave >= 0 && tcgetattr(slave, &settings) == 0) {
        cfmakeraw(&settings);
        if (tcsetattr(slave, TCSANOW, &settings) == 0) {
            ends[0] = master;
            ends[1] = slave;
            return true;
        }
    }
    if (slave >= 0)
        close(slave);
    close(master);
    return false;
}

int tc_terminal_open(int ends[static 2], bool is_scheduled)
{
    if (!is_scheduled && open_pseudo_terminal(ends))
        return 0;
    if (pipe2(ends, O_CLOEXEC))
        return -1;
    if (is_scheduled)
        (void)fchmod(ends[1], TC_TERMINAL_PIPE_MODE);
    return 0;
}

/* isatty() is the request TCGETS. A static program makes it from its own code, which lies in the first 4 GiB; shared
 * libraries lie far above. */
void tc_terminal_hide_from_static(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ioctl, 0, 7),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, LOW(args[1])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TCGETS, 0, 5),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, LOW(args[0])),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, STDERR_FILENO, 3, 0),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, HIGH(instruction_pointer)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOTTY),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {sizeof rules / sizeof *rules, rules};
    (void)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}
