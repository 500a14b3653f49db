using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>
/// The HTTP API for locks (docs/http.md). POST acquires a lease and returns a fencing token, with which PUT renews and DELETE releases it.
/// The lease is replicated, so any member can handle each request.
/// </summary>
internal sealed class LockApi(MemberClient member, DataRequestRunner answers, DataRequestRunner waits, DataRequestRunner leases)
{
    private static readonly TimeSpan s_defaultLease = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(1);

    /// <summary>Dispatches a request. Acquisitions may wait, and reads must not crowd out renewals, so each has its own limit.</summary>
    public Task HandleAsync(HttpContext context) =>
        context.Request.Method.ToUpperInvariant() switch
        {
            "POST" => waits.RunAsync(context, AcquireAsync),
            "PUT" or "DELETE" => leases.RunAsync(context, HandleImmediateAsync),
            _ => answers.RunAsync(context, DispatchImmediateAsync),
        };

    private Task DispatchImmediateAsync(HttpContext context) =>
        context.Request.Method is "GET" or "HEAD" && DataPath.Of(context) is { Key: "requests" } path
            ? new PrimitiveApi(member).ListRequestsAsync(context, path.Name)
            : HandleImmediateAsync(context);

    private async Task AcquireAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var wait =
            query["wait"].ToString() is { Length: > 0 } text && Durations.ParseSeconds(text) != 0
                ? QueryDurations.Parse("wait", text)
                : TimeSpan.Zero;
        if (wait > s_maxWait)
            throw new FormatException($"wait: the maximum is {s_maxWait.TotalSeconds} s; repeat the request to wait longer");
        var lease = LeaseOf(context);
        string? who = query["holder"].ToString() is { Length: > 0 } named ? named : null;
        var wanted = new LeasedLock(member.GroupOf(context).PartitionOf(NameOf(context)), NameOf(context));
        if (await wanted.TryAcquireAsync(who, wait, lease, context.RequestAborted).ConfigureAwait(false) is { } fence)
            await SendLeaseAsync(context, fence, lease).ConfigureAwait(false);
        else
            await Reply.ErrorAsync(context, 409, "the lock is held by another client").ConfigureAwait(false);
    }

    private async Task HandleImmediateAsync(HttpContext context)
    {
        string name = NameOf(context);
        string method = context.Request.Method;
        var group = member.GroupOf(context);
        if (HttpMethods.IsGet(method) || HttpMethods.IsHead(method))
        {
            await SendHolderAsync(context, await group.GetLock(name).GetHolderAsync().ConfigureAwait(false)).ConfigureAwait(false);
            return;
        }
        long fence = FenceOf(context);
        var held = new LeasedLock(group.PartitionOf(name), name);
        bool renews = HttpMethods.IsPut(method);
        var lease = renews ? LeaseOf(context) : default;
        bool done = await (renews ? held.RenewAsync(fence, lease) : held.ReleaseAsync(fence)).ConfigureAwait(false);
        if (!done)
            await Reply.ErrorAsync(context, 404, "this fence no longer holds the lock: its lease has ended").ConfigureAwait(false);
        else if (renews)
            await SendLeaseAsync(context, fence, lease).ConfigureAwait(false);
        else
            context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static Task SendHolderAsync(HttpContext context, Holder? holder)
    {
        if (holder is null)
            return Reply.ErrorAsync(context, 404, "the lock is not held");
        return MapApi.SendAsync(context, json =>
        {
            json.WriteString("holder", holder.Name);
            json.WriteString("fence", EntryJson.VersionOf(holder.Token));
            json.WriteString("since", InventoryJson.TimeOf(holder.Since));
        });
    }

    private static Task SendLeaseAsync(HttpContext context, long fence, TimeSpan lease) => MapApi.SendAsync(context, json =>
        {
            json.WriteString("fence", EntryJson.VersionOf(fence));
            json.WriteNumber("seconds", lease.TotalSeconds);
        });

    private static string NameOf(HttpContext context)
    {
        var path = DataPath.Of(context);
        return path.Key is null ? path.Name : throw new FormatException("a lock has no entries; encode a slash in its name as %2F");
    }

    private static TimeSpan LeaseOf(HttpContext context) =>
        context.Request.Query["lease"].ToString() is { Length: > 0 } text ? QueryDurations.Parse("lease", text) : s_defaultLease;

    private static long FenceOf(HttpContext context)
    {
        string text = context.Request.Query["fence"].ToString();
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long fence)
            ? fence
            : throw new FormatException($"fence: '{text}' is not allowed; it must be the value that POST returned");
    }
}
