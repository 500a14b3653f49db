using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;

namespace Quorate.ZooKeeper;

/// <summary>
/// Runs the reconfig requests of this member's clients (zookeeper.md §2.8). A request stays in its connection's input until its outcome is
/// known, which keeps it in order with the other requests. Every request ends by its deadline, and is audited exactly once.
/// </summary>
/// <param name="authorize">Returns why the access gate refuses a client with this certificate name, or null.</param>
internal sealed class ReconfigCalls(Member member, DataTree tree, EnsembleView view, Func<string, string?> authorize, IAudit? audit)
{
    public const int MaxRequestBytes = 64 * 1024;
    private const int MaxAuditedChars = 1024;
    private const long RetryMicros = 50_000,
        MaxWaitMicros = 10_000_000;

    private readonly List<Call> _calls = [];

    private enum Step : byte
    {
        Syncing,
        Synced,
        Ready,
        Sent,
        Committed,
        Ended,
    }

    public long NextWake { get; private set; } = Instant.Never;

    /// <summary>Starts the client's request unless it is running, and returns whether <see cref="WriteAnswer"/> can answer it.</summary>
    public bool HasEnded(ReplyingConnection client, Connection connection, byte[] identities, int xid, JuteReader body)
    {
        if (_calls.Find(c => c.Client == client) is { } running)
            return running.Step == Step.Ended;
        bool fits = body.Remaining <= MaxRequestBytes;
        var request = fits ? Read(ref body) : new("", "", "", -1, 0);

        // The client's pings are not read meanwhile, and it gives up after two thirds of its session timeout.
        long wait = Math.Min(MaxWaitMicros, client.TimeoutMillis * Instant.MicrosPerMilli / 3);
        var call = new Call(client, connection, identities, xid, member.Now.Micros + wait) { Request = request };
        _calls.Add(call);
        member.Sessions.Touch(client);
        if (!fits || body.Failed)
            Refuse(call, ErrorCode.MarshallingError, "the request is malformed or too large");
        else
            member.Sessions.Sync(call);
        return call.Step == Step.Ended;
    }

    public void WriteAnswer(ReplyingConnection client, ByteWriter w)
    {
        var call = _calls.Find(c => c.Client == client)!;
        _calls.Remove(call);
        if (call.Error == ErrorCode.Ok)
            WriteConfiguration(w, call.Xid, tree.Data(view.Node));
        else
            w.HeaderFrame(call.Xid, member.Sessions.LastZxid, call.Error);
    }

    /// <summary>Drops the request of a client that has disconnected.</summary>
    public void Forget(ReplyingConnection client)
    {
        if (_calls.Find(c => c.Client == client) is not { } call)
            return;
        _calls.Remove(call);
        if (call.Step != Step.Ended)
            End(call, call.Step == Step.Committed ? IAudit.Done : IAudit.Unknown);
    }

    /// <summary>Advances the requests. Call it after /zookeeper/config was updated, so that events precede the answers.</summary>
    public void Poll(Instant now)
    {
        for (int i = _calls.Count - 1; i >= 0; i--)
            Advance(_calls[i], now.Micros);
        NextWake = _calls.Count == 0 ? Instant.Never : now.Micros + RetryMicros;
    }

    private static ReconfigRequest Read(ref JuteReader r)
    {
        var (joining, leaving) = (Text(ref r), Text(ref r));
        string all = Encoding.UTF8.GetString(r.Buffer(out bool isNull));

        // As in ZooKeeper, an empty string is a full list without servers, and only null is no list.
        bool listsNoServer = !isNull && joining.Length + leaving.Length + all.Length == 0;
        return new(joining, leaving, listsNoServer ? "," : all, r.Long(), 0);
    }

    private static string Text(ref JuteReader r) => Encoding.UTF8.GetString(r.Buffer(out _));

    private static int ErrorOf(ReconfigOutcome outcome) =>
        outcome switch
        {
            ReconfigOutcome.Busy or ReconfigOutcome.Draining => ErrorCode.ReconfigInProgress,
            ReconfigOutcome.BadVersion => ErrorCode.BadVersion,
            ReconfigOutcome.NoQuorum => ErrorCode.NewConfigNoQuorum,
            ReconfigOutcome.Unsupported => ErrorCode.Unimplemented,
            _ => ErrorCode.BadArguments,
        };

    private void Advance(Call call, long now)
    {
        var (applied, isLate) = (member.Sessions.Configuration, now >= call.Deadline);
        switch (call.Step)
        {
            case Step.Synced:
                Admit(call);
                break;
            case Step.Ready when now >= call.Deadline - (4 * RetryMicros):
                Refuse(call, call.Result);
                break; // no time for an answer
            case Step.Ready when now >= call.RetryAt:
                Send(call);
                break;
            case Step.Committed when applied.Version.Changes >= call.Result.Configuration!.Version.Changes:
                // The pause after the watch event lets Curator request the new server list before the caller continues.
                call.AnswerAt ??= now + RetryMicros;
                if (isLate || (now >= call.AnswerAt && !AwaitsVotes(call.Result.Joiner)))
                    End(call, IAudit.Done);
                break;
            case Step.Syncing or Step.Sent or Step.Committed when isLate:
                Abandon(call, "it did not complete in time");
                break;
        }
    }

    /// <summary>Determines whether a running participant has no vote yet. The leader names only one of those that it has added.</summary>
    private bool AwaitsVotes(ReplicaId joiner) =>
        !joiner.IsNone && member.Sessions.Configuration.Members.Any(m => m.Returning && (m.Id == joiner || member.Mesh.IsUp(m.Id)));

    /// <summary>Checks a request against the synced state. As in ZooKeeper, the version and the arguments precede the permission.</summary>
    private void Admit(Call call)
    {
        call.Request = call.Request with { NodeZxid = view.NodeZxid };
        string? denied = tree.Allows(tree.Access(view.Node), TreePerms.Write, call.Identities)
            ? authorize(call.Connection.Certificate)
            : "the client lacks write permission on /zookeeper/config";
        var refusal = member.Reconfigurer.Plan(call.Request).Refusal;
        if (denied is not null)
            Refuse(call, refusal is null ? ErrorCode.NoAuth : ErrorOf(refusal.Value.Outcome), denied);
        else if (refusal is not null)
            Refuse(call, refusal.Value);
        else
            Send(call);
    }

    private void Send(Call call)
    {
        call.Step = Step.Sent;
        call.Forwarded = member.Reconfigurer.Send(call.Request, result => OnResult(call, result));
    }

    private void OnResult(Call call, ReconfigResult result)
    {
        if (call.Step != Step.Sent)
            return;
        call.Result = result;
        if (result.Outcome == ReconfigOutcome.Partial)
        {
            call.IsPartial = true;
            if (call.Request.FromVersion != -1)
                call.Request = call.Request with { FromVersion = ReconfigRequest.VersionOf(result.Configuration!, 0, view.NodeZxid) };
        }

        // A server that has just joined needs a moment before it counts as connected and can take replicas.
        bool mayPass = result.Outcome is ReconfigOutcome.Draining or ReconfigOutcome.NoQuorum or ReconfigOutcome.Invalid;
        if (result.Outcome is ReconfigOutcome.Busy or ReconfigOutcome.Partial || (call.IsPartial && mayPass))
            (call.Step, call.RetryAt) = (Step.Ready, member.Now.Micros + RetryMicros);
        else if (result.Outcome >= ReconfigOutcome.Unknown)
            Abandon(call, result.Reason);
        else if (result.Outcome != ReconfigOutcome.Done)
            Refuse(call, result);
        else if (result.Configuration!.Find(member.Options.Self) is not null)
            call.Step = Step.Committed;
        else
        {
            // A removed member disconnects its clients when it applies the change, so the answer cannot wait for that.
            End(call, IAudit.Done);
            WriteConfiguration(call.Connection.Output, call.Xid, view.Write(result.Configuration));
            call.Client.End();
        }
    }

    /// <summary>Closes the connection, which is how ZooKeeper clients learn that an outcome is unknown.</summary>
    private void Abandon(Call call, string reason)
    {
        End(call, call.Step == Step.Committed ? IAudit.Done : "unknown: " + reason);
        call.Client.Disconnect(Severity.Warning, "the outcome of a reconfig is unknown", ": " + reason);
    }

    /// <summary>Refuses an authorized request, and logs the reason because the answer can carry only a code.</summary>
    private void Refuse(Call call, ReconfigResult result)
    {
        string state = call.IsPartial ? "was carried out in part, and must be repeated" : "was not carried out";
        member.Notes.Log(
            LogEvent.Configuration,
            call.IsPartial ? Severity.Warning : Severity.Info,
            $"a reconfig from {call.Client.Remote} {state}: {result.Reason}"
        );
        call.Error = call.IsPartial ? ErrorCode.ReconfigInProgress : ErrorOf(result.Outcome);
        End(call, (call.IsPartial || result.Outcome == ReconfigOutcome.Draining ? "started: " : IAudit.Refused) + result.Reason);
    }

    private void Refuse(Call call, int error, string reason)
    {
        call.Error = error;
        End(call, IAudit.Refused + reason);
    }

    private void End(Call call, string outcome)
    {
        (call.Step, call.IsGone) = (Step.Ended, true);
        member.Reconfigurer.Forget(call.Forwarded);
        string user = call.Client.Description.User,
            from = call.Connection.RemoteAddress,
            name = call.Request.ToString();
        if (name.Length > MaxAuditedChars)
            name = string.Concat(name.EnumerateRunes().Take(MaxAuditedChars));
        audit?.Changed(new AuditedChange(user.Length > 0 ? user : from, from, Quorate.Wire.OperationTable.Reconfig.Name, name, outcome));
        call.Client.RetryRequest();
    }

    private void WriteConfiguration(ByteWriter w, int xid, ReadOnlySpan<byte> text)
    {
        int frame = w.BeginFrame();
        w.ReplyHeader(xid, member.Sessions.LastZxid, ErrorCode.Ok);
        w.JuteBuffer(text);
        (tree.Stat(view.Node) with { DataLength = text.Length }).WriteBigEndian(w.Take(TreeStat.Size));
        w.EndFrame(frame);
    }

    /// <summary>One request. To the session layer, it is a connection without a session that waits for a sync.</summary>
    private sealed class Call(ReplyingConnection client, Connection connection, byte[] identities, int xid, long deadline)
        : SessionConnection
    {
        public ReplyingConnection Client => client;
        public Connection Connection => connection;
        public byte[] Identities => identities;
        public int Xid => xid;
        public long Deadline => deadline;
        public required ReconfigRequest Request { get; set; }
        public ReconfigResult Result { get; set; }
        public Step Step { get; set; }
        public bool IsPartial { get; set; }
        public ulong Forwarded { get; set; }
        public long RetryAt { get; set; }
        public long? AnswerAt { get; set; }
        public int Error { get; set; }

        public override void OnSynced(long token) => Step = Step.Synced;

        public override void Disconnect(string reason) => client.Disconnect(reason);

        public override void OnHandshake(in AttachResult result) { }

        public override void BeforeApply() { }

        public override void OnApplied(long zxid, ReadOnlySpan<byte> result) { }
    }
}
