using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Primitives.Locks;

namespace Quorate.Http.Data;

/// <summary>Reads the parameters of requests for leases on locks, leaderships and work items.</summary>
internal static class LeaseQuery
{
    private static readonly TimeSpan s_defaultLease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(1);

    public static TimeSpan LeaseOf(HttpContext context) =>
        DelayOf(context, "lease", s_defaultLease) is { TotalMilliseconds: >= 1 and <= Leases.MaxMillis } lease
            ? lease
            : throw new FormatException($"The lease must be between 1 and {Leases.MaxMillis} milliseconds.");

    public static TimeSpan WaitOf(HttpContext context) =>
        DelayOf(context, "wait", TimeSpan.Zero) is var wait && wait <= s_maxWait
            ? wait
            : throw new FormatException($"wait: the maximum is {s_maxWait.TotalSeconds} s; repeat the request to wait longer");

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
