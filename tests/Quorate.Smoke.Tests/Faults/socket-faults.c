// Makes the socket calls of a Linux process fail as they do on other systems. SocketFaultTests loads it with LD_PRELOAD.
//   - After a reset, macOS fails setsockopt, getpeername and getsockname with EINVAL, and shutdown with ENOTCONN.
//   - It accepts such a connection without an address if the listener uses IPv6. Here that happens to every second one.
//   - A machine without IPv6 refuses to create such a socket.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/socket.h>

#define ORIGINAL(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

static int fail(int error)
{
    errno = error;
    return -1;
}

// A socket that has never been connected is closed too, but it has not been shut down.
static int is_reset(int descriptor)
{
    struct tcp_info info;
    socklen_t length = sizeof info;
    struct pollfd events = {descriptor, POLLRDHUP, 0};
    return getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &length) == 0 && info.tcpi_state == TCP_CLOSE
        && poll(&events, 1, 0) == 1 && (events.revents & POLLRDHUP);
}

int socket(int family, int type, int protocol)
{
    return family == AF_INET6 ? fail(EAFNOSUPPORT) : ORIGINAL(socket)(family, type, protocol);
}

int accept4(int listener, __SOCKADDR_ARG address, socklen_t *length, int flags)
{
    static atomic_int resets;
    int accepted = ORIGINAL(accept4)(listener, address, length, flags);
    if (accepted >= 0 && length && is_reset(accepted) && resets++ % 2 == 1)
        *length = 0;
    return accepted;
}

int setsockopt(int descriptor, int level, int option, const void *value, socklen_t length)
{
    return is_reset(descriptor) ? fail(EINVAL) : ORIGINAL(setsockopt)(descriptor, level, option, value, length);
}

int getpeername(int descriptor, __SOCKADDR_ARG address, socklen_t *length)
{
    return is_reset(descriptor) ? fail(EINVAL) : ORIGINAL(getpeername)(descriptor, address, length);
}

int getsockname(int descriptor, __SOCKADDR_ARG address, socklen_t *length)
{
    return is_reset(descriptor) ? fail(EINVAL) : ORIGINAL(getsockname)(descriptor, address, length);
}

int shutdown(int descriptor, int how)
{
    return is_reset(descriptor) ? fail(ENOTCONN) : ORIGINAL(shutdown)(descriptor, how);
}
