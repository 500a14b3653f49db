using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Primitives.Locks;

namespace Quorate.Http.Data;

/// <summary>Reads the parameters of requests for leases on locks, leaderships and work items.</summary>
internal static class LeaseQuery
{
    private static readonly TimeSpan s_defaultLease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(1);

    /// <summary>Proxies commonly give up after 60 s with a 504, which the caller must treat as an unknown outcome.</summary>
    private static readonly TimeSpan s_maxProxiedWait = TimeSpan.FromSeconds(50);

    public static TimeSpan LeaseOf(HttpContext context) =>
        DelayOf(context, "lease", s_defaultLease) is { TotalMilliseconds: >= 1 and <= Leases.MaxMillis } lease
            ? lease
            : throw new FormatException($"The lease must be between 1 and {Leases.MaxMillis} milliseconds.");

    public static TimeSpan WaitOf(HttpContext context)
    {
        var wait = DelayOf(context, "wait", TimeSpan.Zero);
        if (wait > s_maxWait)
            throw new FormatException($"wait: the maximum is {s_maxWait.TotalSeconds} s; repeat the request to wait longer");
        // An unconfigured nginx adds no header, but most of its releases use HTTP/1.0.
        bool isProxied = HttpAccess.IsForwarded(context.Request.Headers) || HttpProtocol.IsHttp10(context.Request.Protocol);
        return isProxied && wait > s_maxProxiedWait ? s_maxProxiedWait : wait;
    }

    /// <summary>Reads a duration that may be zero.</summary>
    public static TimeSpan DelayOf(HttpContext context, string name, TimeSpan absent) =>
        context.Request.Query[name].ToString() is not { Length: > 0 } text ? absent
        : Durations.ParseSeconds(text) == 0 ? TimeSpan.Zero
        : QueryDurations.Parse(name, text);

    public static long TokenOf(HttpContext context, string name)
    {
        string text = context.Request.Query[name].ToString();
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long token)
            ? token
            : throw new FormatException($"{name}: '{text}' is not allowed; it must be the value that POST returned");
    }
}
