/* A replica of a program that knows nothing of turncoat, for the tests: its peers' ports are compiled in, it dials anew
 * for each message, and it does not send its id. dialler ID
 *
 * A message of replica i to replica j has 100 + 10 i + j bytes, so that its length names its link. Every second a
 * replica prints how many messages it has received from each. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static const unsigned short ports[] = {1111, 1112, 1113, 1114};
#define REPLICAS ((int)(sizeof ports / sizeof *ports))
#define PAUSE_MS 20

static struct sockaddr_in get_address(int replica)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(ports[replica]), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void send_message(int from, int to)
{
    char message[200];
    const size_t len = (size_t)(100 + 10 * from + to);
    const struct sockaddr_in address = get_address(to);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    memset(message, 1 + from, len);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0)
        (void)!write(fd, message, len);
    close(fd);
}

/* The replica that a message comes from, by its length; -1: it was sent to another one, or is incomplete. */
static int receive_message(int listener, int own)
{
    char message[256];
    size_t len = 0;
    const int fd = accept(listener, NULL, NULL);
    for (ssize_t got = 1; got > 0 && len<sizeof message; len += got> 0 ? (size_t)got : 0)
        got = read(fd, message + len, sizeof message - len);
    close(fd);
    const int from = ((int)len - 100) / 10;
    return len >= 100 && (int)len == 100 + 10 * from + own ? from : -1;
}

int main(int argc, char **argv)
{
    const int own = argc == 2 ? atoi(argv[1]) : -1, on = 1, listener = socket(AF_INET, SOCK_STREAM, 0);
    if (own < 0 || own >= REPLICAS)
        return 64;
    const struct sockaddr_in address = get_address(own);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) || listen(listener, 64)) {
        fprintf(stderr, "port %u: %s\n", ports[own], strerror(errno));
        return 1;
    }
    unsigned received[4] = {0}, wrong = 0;
    time_t printed = time(NULL);
    for (int turn = 0;; turn++) {
        struct pollfd ready = {.fd = listener, .events = POLLIN};
        while (poll(&ready, 1, PAUSE_MS) == 1) {
            const int from = receive_message(listener, own);
            if (from >= 0 && from < REPLICAS)
                received[from]++;
            else
                wrong++;
        }
        send_message(own, (own + 1 + turn % (REPLICAS - 1)) % REPLICAS);
        if (time(NULL) == printed)
            continue;
        printed = time(NULL);
        printf("received %u %u %u %u, %u wrong\n", received[0], received[1], received[2], received[3], wrong);
        fflush(stdout);
    }
}
