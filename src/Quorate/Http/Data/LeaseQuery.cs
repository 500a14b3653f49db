using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Quorate.Http.Data;

/// <summary>Reads the parameters of requests for leases on locks, leaderships and work items.</summary>
internal static class LeaseQuery
{
    private static readonly TimeSpan s_defaultLease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(1);

    public static TimeSpan LeaseOf(HttpContext context) =>
        context.Request.Query["lease"].ToString() is { Length: > 0 } text ? QueryDurations.Parse("lease", text) : s_defaultLease;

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
