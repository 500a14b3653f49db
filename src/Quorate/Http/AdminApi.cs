using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Joining;
using Quorate.Shell;

namespace Quorate.Http;

/// <summary>
/// The administration routes of a <see cref="QuorateMember"/>: GET /api/members; POST /api/members/ add, remove, keep, promote, voters,
/// approve, keys and accept-loss; POST /api/transfer; POST /api/autopilot/ pause, resume and voters; and
/// POST /api/upgrade/finish.
/// </summary>
internal sealed class AdminApi(QuorateMember member)
{
    private const string Members = "/api/members/";

    public IReadOnlyList<HttpRoute> Routes =>
        [
            LeaderRoute(Members + "add", (query, stop) => member.AddAsync(Id(query), query["address"].ToString(), stop)),
            LeaderRoute(Members + "remove", (query, stop) => member.RemoveAsync(Id(query), stop)),
            LeaderRoute(Members + "keep", (query, stop) => member.KeepAsync(Id(query), stop)),
            LeaderRoute(Members + "promote", (query, stop) => member.PromoteAsync(Id(query), stop)),
            LeaderRoute(Members + "voters", (query, stop) => member.SetVotersAsync(Ids(query), stop)),
            LeaderRoute("/api/transfer", (query, stop) => member.TransferAsync(query.ContainsKey("to") ? Id(query, "to") : (byte)0, stop)),
            LeaderRoute("/api/autopilot/pause", (_, stop) => member.PauseAutopilotAsync(stop)),
            LeaderRoute("/api/autopilot/resume", (_, stop) => member.ResumeAutopilotAsync(stop)),
            LeaderRoute("/api/autopilot/voters", (query, stop) => member.SetVoterTargetAsync(VoterCount(query["count"].ToString()), stop)),
            LeaderRoute("/api/upgrade/finish", (_, stop) => member.FinishUpgradeAsync(stop)),
            LocalRoute("accept-loss", async context =>
            {
                var accepting = member.AcceptLossAsync(Indexes(context.Request.Query), context.RequestAborted);
                await HttpAudit.TrackAsync(context, accepting).ConfigureAwait(false);
                await MemberHttp.StatusAsync(context, member).ConfigureAwait(false);
            }),
            LocalRoute("approve", context => SendTextAsync(context, ApproveAsync(context))),
            LocalRoute("keys", context => SendTextAsync(context, member.KeysAsync(context.RequestAborted))),
            new("/api/members", context => Reply.HandleAsync(context, 503, () => ListAsync(context))),
        ];

    /// <summary>Lists the known members and clients.</summary>
    private async Task ListAsync(HttpContext context)
    {
        var lines = await member.QueryAsync(static m => m.Peers!.Entries.ToArray(), context.RequestAborted).ConfigureAwait(false);
        string json = JsonSerializer.Serialize(PeerView.Of(lines), ApiJson.Default.IReadOnlyListPeerView);
        await Reply.TextAsync(context, 200, json + "\n", "application/json").ConfigureAwait(false);
    }

    /// <summary>Creates a route that this member handles itself, without referring to the leader.</summary>
    private static HttpRoute LocalRoute(string name, RequestDelegate answer) =>
        new(Members + name, context => Reply.HandleAsync(context, 409, () => answer(context)));

    /// <summary>Creates a route for a change that needs a leader. A refusal contains the leader's address.</summary>
    private HttpRoute LeaderRoute(string path, Func<IQueryCollection, CancellationToken, Task> change) =>
        new(path, context => Reply.HandleAsync(context, 409, async () =>
            {
                try
                {
                    await HttpAudit.TrackAsync(context, change(context.Request.Query, context.RequestAborted)).ConfigureAwait(false);
                    await MemberHttp.StatusAsync(context, member).ConfigureAwait(false);
                }
                catch (QuorateException error)
                {
                    var refusal = await CreateErrorAsync(error, context.RequestAborted).ConfigureAwait(false);
                    await Reply.ErrorAsync(context, 409, refusal).ConfigureAwait(false);
                }
            }));

    private static async Task SendTextAsync(HttpContext context, Task<string> text)
    {
        await HttpAudit.TrackAsync(context, text).ConfigureAwait(false);
        await Reply.TextAsync(context, 200, (await text.ConfigureAwait(false)).TrimEnd() + "\n").ConfigureAwait(false);
    }

    private Task<string> ApproveAsync(HttpContext context)
    {
        var query = context.Request.Query;
        string? line = query.ContainsKey("line") ? query["line"].ToString() : null;
        return member.ApproveAsync(line, line is null ? Id(query, "without") : (byte)0, context.RequestAborted);
    }

    private async Task<ApiError> CreateErrorAsync(QuorateException error, CancellationToken stop)
    {
        var refusal = ApiError.Of(error);
        try
        {
            var status = await member.StatusAsync(stop).ConfigureAwait(false);
            if (status.Leader == status.Id)
                return refusal with { Leader = status.Leader };
            string where = status.Members.FirstOrDefault(m => m.Id == status.Leader)?.Http ?? "";
            string unknown =
                where.Length > 0 || status.Leader == 0 ? "" : $"; member {status.Leader} is the leader, but its HTTP address is unknown";
            return refusal with { Error = refusal.Error + unknown, Leader = status.Leader, LeaderHttp = where };
        }
        catch (QuorateException)
        {
            return refusal with { Leader = member.Leader }; // the member has stopped, as the first error reports
        }
    }

    private static int VoterCount(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count is > 0 and <= VoterTarget.Max
            ? count
            : throw new FormatException($"count: '{text}' is not allowed; it must be a number from 1 to {VoterTarget.Max}");

    private static byte[] Ids(IQueryCollection query) => [.. query["ids"].ToString().Split(',').Select(text => Id("ids", text))];

    internal static byte Id(IQueryCollection query, string key = "id") => Id(key, query[key].ToString());

    private static byte Id(string key, string text) =>
        byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out byte id) && id is > 0 and < 255
            ? id
            : throw new FormatException($"{key}: '{text}' is not allowed; it must be a number from 1 to 254");

    private static long[] Indexes(IQueryCollection query) =>
        LogIndexes.Parse(query["indexes"].ToString(), out string reason) ?? throw new FormatException("indexes: " + reason);
}
