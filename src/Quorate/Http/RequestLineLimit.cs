using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Quorate.Http;

/// <summary>Lets every valid name and key fit into a request line.</summary>
internal static class RequestLineLimit
{
    /// <summary>Fits the longest name and two of the longest keys (prefix and from), with every byte percent-encoded.</summary>
    public const int Bytes = 32 * 1024;

    /// <summary>Raises the default of an application's web server. A lower limit that the application has chosen causes a warning.</summary>
    public static void ApplyTo(KestrelServerLimits limits, IEventLog eventLog)
    {
        if (limits.MaxRequestLineSize == new KestrelServerLimits().MaxRequestLineSize && limits.MaxRequestBufferSize is null or >= Bytes)
            limits.MaxRequestLineSize = Bytes;
        if (limits.MaxRequestLineSize < Bytes)
            eventLog.Log(
                LogEvent.Setting,
                Severity.Warning,
                $"HTTP requests with long keys fail with 414, because Kestrel's MaxRequestLineSize is {limits.MaxRequestLineSize}. "
                    + $"Set it to {Bytes}"
            );
    }
}
