/* A program to build with coverage: launcher MARK COMMAND… runs the command and waits until both are killed. It makes
 * the file MARK, and aborts if that exists. tests/steps/code-coverage names its functions. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int print_usage(void)
{
    puts("usage: launcher MARK COMMAND...");
    return 2;
}

/* Only replica 3 comes here, and a fault kills it. */
static void greet_last(void)
{
    fputs("the last replica\n", stderr);
}

static void launch(char **command)
{
    if (fork() == 0)
        execv(command[0], command);
}

int main(int argc, char **argv)
{
    if (argc < 3)
        return print_usage();
    if (open(argv[1], O_WRONLY | O_CREAT | O_EXCL, 0600) < 0)
        abort();
    if (argv[1][0] == '3')
        greet_last();
    launch(argv + 2);
    return pause();
}
