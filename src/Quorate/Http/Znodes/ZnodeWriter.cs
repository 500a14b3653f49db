using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Recorder;
using Quorate.Shell;
using Quorate.Wire;
using Quorate.ZooKeeper;

namespace Quorate.Http.Znodes;

/// <summary>
/// Submits a change once, in a session of its own. Opening the session brings this member up to date, so the change's conditions are
/// checked against every write that completed before the request.
/// </summary>
internal sealed class ZnodeWriter(QuorateMember member, TreeQueries queries)
{
    private const int SessionTimeoutMillis = 15_000;

    /// <returns>The path of the znode, which a sequential create extends, and the zxid of the change.</returns>
    public async Task<(string Path, long Zxid)> WriteAsync(ZnodeCaller caller, ZnodeChange change, CancellationToken aborted)
    {
        var session = await queries
            .WhileServingAsync((frontend, sessions) => TryOpen(frontend, sessions, caller), aborted)
            .ConfigureAwait(false);
        try
        {
            await queries
                .WhileServingAsync((frontend, sessions) => TrySubmit(frontend, sessions, session, caller, change) ? session : null, aborted)
                .ConfigureAwait(false);
            byte[] result = await ResultAsync(session, change).ConfigureAwait(false);
            return (Complete(caller, change, result, session.Zxid), session.Zxid);
        }
        finally
        {
            MemberRunner.Of(member).Post(_ => Close(session), static _ => { }); // the session of a stopped member expires
        }
    }

    private HostedSession? TryOpen(ZooKeeperFrontend frontend, ISessions sessions, ZnodeCaller caller)
    {
        if (!sessions.AcceptsSessions)
            throw ZnodeErrors.Unavailable("the disks of the members are full");
        int timeout = frontend.Options.Negotiate(SessionTimeoutMillis);
        member.Recorder?.Ask(RecordAsk.OpenSession, [timeout], caller.Name);
        return HostedSession.TryOpen(sessions, caller.Name, timeout);
    }

    private bool TrySubmit(ZooKeeperFrontend frontend, ISessions sessions, HostedSession session, ZnodeCaller caller, ZnodeChange change)
    {
        if (session.IsGone)
            throw ZnodeErrors.NotServing();
        if (!session.IsAttached || !sessions.HasWindowFor(0))
            return false;
        if (change.Operation != TreeOp.Delete && !sessions.HasDiskSpace)
            throw ZnodeErrors.Unavailable("the disks of the members are full, so only single znodes can be deleted");
        if (change.Operation is not (TreeOp.Delete or TreeOp.Multi) && sessions.RefuseForMemory(CapacityNeed.Data) is { } full)
            throw ZnodeErrors.Unavailable(full);
        var request = new ByteWriter();
        TreeRequests.Begin(request, caller.Identities);
        int start = request.Length;
        change.Encode(frontend.Tree, request);
        if (request.Length - start + ZnodeChange.FrameBytes > frontend.Options.MaxRequestBytes || request.Length > sessions.MaxRequestBytes)
            throw ZnodeErrors.TooLarge(change.Path);
        member.Recorder?.Ask(RecordAsk.WriteInSession, [session.Number], Convert.ToBase64String(request.Written));
        return session.TryWrite(request.Written);
    }

    private async Task<byte[]> ResultAsync(HostedSession session, ZnodeChange change)
    {
        try
        {
            return await queries
                .RepeatAsync(_ => session.Result ?? (session.IsGone ? throw ZnodeErrors.NotServing() : null), default)
                .ConfigureAwait(false);
        }
        catch (BadHttpRequestException lost)
        {
            throw new BadHttpRequestException(
                $"the cluster did not confirm the change of {change.Path}, which may still take effect; read the znode first",
                504,
                lost
            );
        }
    }

    private string Complete(ZnodeCaller caller, ZnodeChange change, byte[] record, long zxid)
    {
        var result = new TreeResult(record);
        int error = result.Error;
        while (result.Failed && error == TreeError.Ok && result.Next())
            error = result.Error;
        string path = result.Path.IsEmpty ? change.Path.Text : Encoding.UTF8.GetString(result.Path);
        string who = AuditNames.UserOf(caller.Identities, "") is { Length: > 0 } identity ? $"{caller.Name} as {identity}" : caller.Name;
        string outcome = error == TreeError.Ok ? IAudit.Done : string.Create(CultureInfo.InvariantCulture, $"error {error}");
        member.Audit?.Changed(new AuditedChange(who, caller.From, AuditNames.NameOf(change.Operation), path, outcome, zxid));
        return error == TreeError.Ok ? path : throw ZnodeErrors.Of(error, change.Operation, change.Path);
    }

    private void Close(HostedSession session)
    {
        if (session.IsGone)
            return;
        member.Recorder?.Ask(RecordAsk.CloseSession, [session.Number]);
        session.Close();
    }
}
