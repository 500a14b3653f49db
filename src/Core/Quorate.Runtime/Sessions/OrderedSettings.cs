using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Replicates the settings that validation depends on, where every member validates requests at apply (sessions.md §8). The first
/// settings to be ordered take effect. They are replaced only when every configured member was started with the same new ones.
/// </summary>
internal sealed class OrderedSettings(SessionContext context, SessionPrepare prepare, MemberStreams streams, SessionProposals proposals)
{
    private const int MinBytes = 12;

    private readonly SessionTable _table = context.Table;
    private byte[]? _own;
    private long _nextProposal;
    private bool _differenceLogged;

    public ulong OwnFingerprint
    {
        get
        {
            var fingerprint = new Fingerprint();
            fingerprint.Add(Own);
            return fingerprint.Value;
        }
    }

    /// <summary>Gets this member's own settings: the largest entry, the epoch counter limit and those of the state machine.</summary>
    private byte[] Own
    {
        get
        {
            if (_own is not null)
                return _own;
            var w = new ByteWriter(32);
            w.Int32(context.Options.MaxEntryBytes);
            w.UInt32(context.Options.EpochCounterLimit);
            w.Sized(context.Machine is IConfigurableMachine machine ? machine.Settings : []);
            return _own = w.Written.ToArray();
        }
    }

    /// <summary>Proposes this member's settings if they should take effect. Returns false while the group has none.</summary>
    public bool EnsureAgreed(ref long budget)
    {
        bool none = _table.Settings.Length == 0;
        if (!none && _table.Settings.AsSpan().SequenceEqual(Own))
            return true;
        if (none || ((context.Status.Leader == context.Self || context.NeedsWitnesses) && AllMembersHave(OwnFingerprint)))
        {
            if (context.NowMicros >= _nextProposal)
            {
                _nextProposal = context.NowMicros + 20 * context.Options.HeartbeatMicros;
                var w = new ByteWriter(64);
                w.Sized(_table.Settings);
                w.Bytes(Own);
                budget -= proposals.ProposeOrdered(new Command { Kind = CommandKind.Settings }, w.Written);
            }
            return !none;
        }
        if (!_differenceLogged)
            context.Log.Log(
                LogEvent.Setting,
                Severity.Warning,
                "this member's settings for the ZooKeeper tree differ from the cluster's: "
                    + "the cluster's settings apply until every member is restarted with the same new settings"
            );
        _differenceLogged = true;
        return true;
    }

    private bool AllMembersHave(ulong fingerprint)
    {
        foreach (var m in context.Configuration.Members)
            if (
                m.Id != context.Self
                && (
                    streams[m.Id] is not { } stream
                    || stream.Settings != fingerprint
                    || context.NowMicros - stream.LastContact > context.Options.ServeWithoutLeaderMicros
                )
            )
                return false;
        return true;
    }

    public void Apply(in Command command)
    {
        _table.Stamp(command.Stamp);
        var r = new ByteReader(command.Body);
        if (!r.Sized().SequenceEqual(_table.Settings) || r.Failed)
            return; // another change was applied first
        byte[] next = r.Bytes(r.Remaining).ToArray();
        if (next.Length < MinBytes)
            return;
        // one member may be Byzantine
        if (_table.ProposeSettings(command.Member, next) < QuorumSystem.Witnesses(context.Configuration))
            return;
        Activate(next);
        _table.SetSettings(next, BitConverter.ToUInt32(next, 4));
        context.Log.Log(LogEvent.Setting, Severity.Info, $"the cluster now uses the ZooKeeper settings of member {command.Member}");
    }

    /// <summary>Passes the settings to validation. Stops the member if it does not know them, because its state would diverge.</summary>
    public void Activate(byte[] settings)
    {
        var r = new ByteReader(settings);
        prepare.MaxEntryBytes = r.Int32();
        r.UInt32();
        bool known = context.Machine is not IConfigurableMachine machine || machine.ApplySettings(r.Sized());
        Invariant.That(r.Ok && known, "SettingsKnown", "the group uses the rules of a newer version: upgrade this member");
    }
}
