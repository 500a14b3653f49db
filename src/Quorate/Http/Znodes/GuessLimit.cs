using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Znodes;

/// <summary>
/// Limits how many different credentials a caller may present per minute. Failures cannot be counted instead, because every digest password
/// yields an identity. Past the limit, known credentials are refused too, or a guess that is not refused would be confirmed.
/// </summary>
internal sealed class GuessLimit
{
    public const int MaxPerCaller = 20;
    public const int MaxCallers = 256;
    public const int PeriodMillis = 60_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<string>> _seen = [];
    private long _periodEnd;

    /// <summary>Counts a credential, or throws. Returns true if the caller has not presented it in this period.</summary>
    public bool Admit(string caller, string credential, long nowMillis)
    {
        string hash = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(credential)));
        lock (_gate)
        {
            if (nowMillis >= _periodEnd)
            {
                _seen.Clear();
                _periodEnd = nowMillis + PeriodMillis;
            }
            if (!_seen.TryGetValue(caller, out var hashes) && _seen.Count < MaxCallers)
                _seen[caller] = hashes = [];
            bool isNew = hashes is { Count: <= MaxPerCaller } && hashes.Add(hash);
            return hashes is { Count: <= MaxPerCaller }
                ? isNew
                : throw new BadHttpRequestException("too many different ZooKeeper passwords were tried; try again in a minute", 429);
        }
    }
}
