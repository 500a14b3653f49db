using System.Text;
using Quorate.Runtime.Fencing;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed.Fencing;

/// <summary>
/// Holds the requests of one connection whose fences are not confirmed yet (primitives.md §4). For each fence it obtains the floor from
/// the lock's partition, writes the mark, and then answers a Mark or tells the client to send its request again.
/// </summary>
internal sealed class FenceWaits(TypedConnection client, ClientAccess access, ISessions sessions, ICluster cluster)
{
    /// <summary>The number of requests of one connection that may wait. More are refused as busy.</summary>
    internal const int MaxWaiting = 1024;

    /// <summary>The longest wait for the lock's partition. It is also limited to half of the session timeout.</summary>
    internal const long MaxWaitMicros = 5_000_000;

    /// <summary>The memory of a request that waits for a fence of its own with the longest name.</summary>
    private const int RequestBytes = 3 * 1024;

    private readonly Dictionary<string, Confirmation> _open = [];
    private readonly Queue<Confirmation> _submitted = new();
    private int _waiting;

    /// <summary>A command or read that waits for a confirmation.</summary>
    private readonly record struct Request(ClientFrame Frame, long Id, int Part, bool IsMark);

    /// <summary>Takes over a request that was answered with <see cref="AnswerCode.Unconfirmed"/>.</summary>
    /// <param name="id">The number of the command, or the ID of the read.</param>
    /// <param name="answer">The bytes after the code.</param>
    public void Add(ClientFrame frame, long id, ReadOnlySpan<byte> answer)
    {
        client.Charges.FenceBytes += RequestBytes;
        if (!client.Charges.ChargeWaiting())
        {
            Refuse(frame, id, AnswerCode.Busy, ClientMemory.InputFull);
            return;
        }
        if (_waiting >= MaxWaiting)
        {
            Refuse(frame, id, AnswerCode.Busy, "too many requests of this client wait for their fences to be confirmed");
            return;
        }
        _waiting++;
        var r = new ByteReader(answer);
        var request = new Request(frame, id, r.Int32(), r.Bool());
        string key = Encoding.Latin1.GetString(answer[r.Position..]);
        if (_open.TryGetValue(key, out var known))
            known.Requests.Add(request);
        else
            Begin(key, FenceMark.Read(ref r), request);
    }

    /// <summary>Receives the answer to the oldest <see cref="FenceConfirmation"/> that this connection submitted.</summary>
    public void OnApplied(long version, ReadOnlySpan<byte> answer)
    {
        var confirmation = _submitted.Dequeue();
        var code = (AnswerCode)answer[0];
        if (code == AnswerCode.Invalid)
        {
            RefuseAll(confirmation, code, new ByteReader(answer[1..]).Text());
            return;
        }

        // A Mark is idempotent and a fenced request has no effect, so neither needs a record under its own number. The refusal of a bare
        // name may leave no mark, and would have to be confirmed again. All other requests are checked when they are sent again.
        foreach (var (frame, id, part, isMark) in Close(confirmation))
        {
            if (code == AnswerCode.Fenced || (isMark && code == AnswerCode.Done))
                Answer(frame, id, version, code, part);
            else
                Refuse(frame, id, AnswerCode.Busy, "the fence had to be confirmed first. Send the request again");
        }
    }

    private void Begin(string key, in FenceMark fence, Request request)
    {
        // The client gives up on a request after one session timeout. It must learn before then that nothing happened.
        long wait = Math.Min(MaxWaitMicros, client.SessionTimeoutMillis * Instant.MicrosPerMilli / 2);
        var confirmation = new Confirmation(this, key, fence) { Deadline = sessions.Now.Micros + wait, AskedAt = sessions.LastZxid };
        confirmation.Requests.Add(request);
        _open.Add(key, confirmation);
        if (cluster.Fences?.TryBeginBare(confirmation, sessions) == true)
            return;
        if (cluster.HasLock(fence.Name))
            Submit(confirmation);
        else if (cluster.Fences is { } lookups)
            lookups.Begin(confirmation);
        else
            OnResult(confirmation, FenceResult.NoGroup);
    }

    private void OnResult(Confirmation confirmation, FenceResult result)
    {
        var fence = confirmation.Fence;
        switch (result)
        {
            case FenceResult.Admitted:
                Submit(confirmation);
                break;
            case FenceResult.NeverIssued:
                RefuseAll(confirmation, AnswerCode.Invalid, FenceName.NeverIssued(fence));
                break;
            case FenceResult.NoGroup:
                RefuseAll(
                    confirmation,
                    AnswerCode.Invalid,
                    $"cannot use {FenceName.Describe(fence)} as a fence: the group does not exist. Use the fence of a current grant"
                );
                break;
            default:
                // Clients of all releases report Locked with a reason as "unavailable".
                var code = AnswerCode.Locked;
                Mutants.Swap(Mutant.FenceUnreachableIsLost, ref code, AnswerCode.Fenced);
                RefuseAll(
                    confirmation,
                    code,
                    $"cannot confirm fencing token {fence.Token}: the partition of "
                        + $"{FenceName.Describe(fence)} did not respond. Nothing was done. Try again when that partition has a quorum"
                );
                break;
        }
    }

    private void Submit(Confirmation confirmation)
    {
        if (!sessions.HasDiskSpace)
            RefuseAll(confirmation, AnswerCode.NoRoom, "the fence cannot be recorded because the disks are full");
        else if (sessions.RefuseForMemory(CapacityNeed.Reserve) is { } full)
            RefuseAll(confirmation, AnswerCode.NoRoom, full);
        else if (!sessions.WindowOpen || !IsOpen)
            RefuseAll(confirmation, AnswerCode.Busy, "the member cannot accept a write now");
        else
        {
            var w = new ByteWriter(128);
            new FenceConfirmation
            {
                Fence = confirmation.Fence,
                Floor = confirmation.Floor ?? default,
                AskedAt = confirmation.AskedAt,
                Group = confirmation.Group,
            }.Write(w);
            _submitted.Enqueue(confirmation);
            client.Submit(FenceConfirmation.Number, w.Written);
        }
    }

    /// <summary>Answers a command or a read. The part is the index of the transaction part that has the code, or -1.</summary>
    private void Answer(ClientFrame frame, long id, long version, AnswerCode code, int part)
    {
        if (frame == ClientFrame.Command)
            access.AuditPostponed(id, code, version);
        ReleaseCharge();

        // A reply does not wait for the changes of follows here, so it must not name a version (watches.md §1).
        long named = frame == ClientFrame.Command ? version : 0;
        Mutants.Swap(Mutant.FencedReplyNamesVersion, ref named, version);
        int start = client.BeginFrame(frame == ClientFrame.Command ? MemberFrame.Answer : MemberFrame.Reply, id, named);
        if (part >= 0)
        {
            client.Out.Byte((byte)AnswerCode.No);
            client.Out.Int32(part);
        }
        client.Out.Byte((byte)code);
        client.EndFrame(start);
        client.FlushOutput();
    }

    private void Refuse(ClientFrame frame, long id, AnswerCode code, string reason)
    {
        if (frame == ClientFrame.Command)
            access.AuditPostponed(id, code, 0, reason);
        ReleaseCharge();
        client.BeginOutput();
        client.RefuseFrame(frame, id, code, reason);
        client.FlushOutput();
    }

    private void ReleaseCharge()
    {
        client.Charges.FenceBytes -= RequestBytes;
        client.Charges.ChargeWaiting();
    }

    private void RefuseAll(Confirmation confirmation, AnswerCode code, string reason)
    {
        foreach (var request in Close(confirmation))
            Refuse(request.Frame, request.Id, code, reason);
    }

    private List<Request> Close(Confirmation confirmation)
    {
        _open.Remove(confirmation.Key);
        _waiting -= confirmation.Requests.Count;
        return confirmation.Requests;
    }

    private bool IsOpen => client.IsOpen && !client.IsEndingSession;

    /// <summary>Continues outside the partition's turn, so a failure must be passed to the partition's bulkhead here.</summary>
    private void Resume(Confirmation confirmation, FenceResult result)
    {
        try
        {
            if (IsOpen)
                OnResult(confirmation, result);
        }
        catch (Exception broken) when (sessions.TryContain(broken))
        {
            return; // the bulkhead has recorded the failure and disconnects the partition's clients
        }
    }

    /// <summary>The confirmation of one fence, and the requests that wait for it.</summary>
    private sealed class Confirmation : FenceLookup
    {
        private readonly FenceWaits _owner;

        public Confirmation(FenceWaits owner, string key, in FenceMark fence)
            : base(fence.Kind, fence.Name.ToArray(), fence.Token) => (_owner, Key) = (owner, key);

        public string Key { get; }
        public required long AskedAt { get; init; }
        public List<Request> Requests { get; } = [];
        public override bool IsWanted => _owner.IsOpen;

        public override void Complete(FenceResult result) => _owner.Resume(this, result);
    }
}
