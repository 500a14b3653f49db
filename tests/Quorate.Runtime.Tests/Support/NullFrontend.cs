using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Tests.Support;

/// <summary>A frontend that accepts no connections.</summary>
internal sealed class NullFrontend(Action? onPoll = null) : IFrontend
{
    public long NextWake => Instant.Never;

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

    public IConnectionOwner? Accept(Connection connection) => null;

    public void DisconnectAll(string reason) { }

    public void Poll(Instant now) => onPoll?.Invoke();

    public void WindowOpened() { }
}
