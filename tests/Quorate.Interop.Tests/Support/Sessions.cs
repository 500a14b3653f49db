using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Support;

/// <summary>Uses a member that may still disconnect its clients, because it is recovering or its disk is full.</summary>
internal static class Sessions
{
    /// <summary>Repeats the handshake until the member admits the session.</summary>
    public static RawSession OpenWhenAdmitted(ServerProcess member, int timeoutMs) =>
        RetryWhileDisconnected(member, () => new RawSession(member.Port, timeoutMs));

    /// <summary>Repeats an idempotent operation until the member does not close the connection during it.</summary>
    public static T RetryWhileDisconnected<T>(ServerProcess member, Func<T> operation)
    {
        T result = default!;
        IOException? last = null;
        Wait.Until(TryOnce, $"member {member.Id} keeps the connection open", details: () => $"{last?.Message}\n{member.Output()}");
        return result;

        bool TryOnce()
        {
            try
            {
                result = operation();
                return true;
            }
            catch (IOException disconnected)
            {
                last = disconnected;
                return false;
            }
        }
    }
}
