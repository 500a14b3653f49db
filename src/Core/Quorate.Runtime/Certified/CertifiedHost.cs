using System.Runtime.CompilerServices;
using Quorate.Protocols.Pbft;
using Quorate.Protocols.Quorums;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Signatures;
using Quorate.Storage;
using Voters = Quorate.Protocols.Pbft.Membership;

namespace Quorate.Runtime.Certified;

/// <summary>
/// The replica host for PBFT, where no single member is trusted (pbft.md, What the host must do). It signs the core's messages and
/// verifies those of peers outside the event loop, packs the commands of a turn into one signed envelope, and applies decided batches,
/// whose state is certified at checkpoints.
/// </summary>
internal sealed partial class CertifiedHost : ReplicaHost, IEntryTarget
{
    private readonly PbftCore _core;
    private readonly CertifiedState _state;
    private readonly CertifiedWork _work;
    private readonly ISignatures _signatures;
    private readonly Digest _domain;
    private readonly Sender _self;
    private readonly SessionHost _sessions;
    private readonly KeyedGroup _group;
    private readonly Queue<ProtocolMessage> _messagesToSelf = new(); // already signed, or needing no signature
    private readonly Queue<Action> _awaitingState = new(); // work that reads the state, and so waits while that is busy
    private readonly UnverifiedMessages _unverified;
    private readonly ByteWriter _commands = new(1024); // commands for the next envelope
    private readonly Queue<long> _sealed = new(); // when each unapplied envelope of this member was sealed
    private readonly ConditionalWeakTable<ProtocolMessage, SignWork> _signing = []; // kept while the message is referenced

    /// <summary>The maximum number of this member's envelopes in flight, and the time after which one no longer counts.</summary>
    private const int MaxSealed = 4;
    private const long LostMicros = Limits.PbftTimeoutMicros;

    public CertifiedHost(
        PbftCore core,
        IProtocolCodec codec,
        INetwork network,
        PeerFrames mesh,
        MemberStore store,
        SessionHost sessions,
        IEventLog eventLog,
        ISignatures signatures,
        KeyedGroup group
    )
        : base(core, codec, network, mesh, store, sessions, eventLog, sessions.Meter)
    {
        _core = core;
        _sessions = sessions;
        _signatures = signatures;
        _domain = group.Domain(0);
        _group = group;
        _self = new Sender(sessions.Self, store.Identity.Directory);
        store.Journal.Partition(Partition).AppendsMayWait = true; // a quorum already holds each decision before it is logged
        _state = new CertifiedState(sessions, core.Options, History)
        {
            Approved = OnApproval,
            Ordered = OnOrdered,
            Answered = Answer,
        };
        (_work, _unverified) = (new(sessions), new(core.Options));
        ApplyTo(this);
    }

    public override long NextWake =>
        _messagesToSelf.Count + _notifications.Count + _awaitingState.Count > 0 || (_commands.Length > 0 && _sealed.Count < MaxSealed) ? 0
        : _commands.Length > 0 ? Math.Min(base.NextWake, _sealed.Peek() + LostMicros)
        : base.NextWake;

    /// <summary>Always true, because signature work may complete in any turn.</summary>
    public override bool HasPendingWork => true;

    /// <summary>Passes only the initial configuration, because the core keeps its own record of the voters.</summary>
    private protected override Recovered FilterRecovered(Recovered recovered) =>
        recovered with
        {
            Configurations = [recovered.Configurations[0]],
        };

    public override void Start(Instant now, ReplicaId self, ulong seed, ClusterConfiguration formed)
    {
        _state.Begin(formed);
        Invite(self, seed);
        base.Start(now, self, seed, formed);
        if (Links is not null)
            _sessions.Direct = connection => new DirectConnection(this, connection);
        foreach (var e in _core.State.Electorates)
            RegisterKeys(e.Configuration);
        int voters = (Begun ? _core.Configuration : _group.Latest).VoterCount; // a held core has no configuration yet
        _eventLog.Log(
            LogEvent.Started,
            Severity.Info,
            $"up to {Byzantine.Faults(voters)} of {voters} members may be Byzantine; a ZooKeeper client "
                + "trusts the member that it is connected to"
        );
    }

    /// <summary>Registers the keys of a configuration's members for verification.</summary>
    private void RegisterKeys(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            _signatures.AddKey(new Signer(m.Id, m.Directory), m.Key);
    }

    /// <summary>
    /// Sends an overdue heartbeat immediately, because a long turn would delay it further although it carries the turn's time. Its other
    /// work waits until the input has been read.
    /// </summary>
    public override bool BeginTurn(Instant now)
    {
        if (!Begun || !_core.IsLate(now))
            return false;
        Notify(now, new LateBeat());
        ProcessOutbox();
        return true;
    }

    public override void Poll(Instant now)
    {
        if (Begun)
        {
            TakeFinished(now);
            SealWhenDue();
        }
        base.Poll(now);
        // Finish inline signature work and messages to this member within the same turn.
        for (int i = 0; i < MaxRounds && Begun && TakeFinished(now); i++)
            base.Poll(now);
    }

    private const int MaxRounds = 16;
#if MUTANTS
    private readonly ByzantineSender _byzantineSender = new();
#endif

    // ---- Signatures

    private protected override void OnPeerMessage(in Sender from, ProtocolMessage message)
    {
        if (message is Status status)
            Receive(from, new Heard(status)); // liveness must not wait for signature verification
        if (_core.Needs(message) && _unverified.TryAdd(Now.Micros, from, message))
            _signatures.Submit(new VerifyMessageWork(from, message, _domain));
    }

    /// <summary>Signs and sends a message. Messages to this member are signed too, and passed back to the core.</summary>
    private protected override bool Send(ReplicaId to, ProtocolMessage message)
    {
#if MUTANTS
        if (Mutants.IsByzantine && to != _self.Id)
        {
            bool any = false;
            foreach (var outgoing in _byzantineSender.Outgoing(message))
                any |= SendSigned(to, outgoing);
            return any;
        }
#endif
        return SendSigned(to, message);
    }

    private bool SendSigned(ReplicaId to, ProtocolMessage message)
    {
        if (!SignatureClaims.IsSealed(message))
        {
            var work = Signing(message);
            if (!work.IsTaken)
            {
                work.To.Add(to);
                return false;
            }
            message = work.Signed!;
        }
        if (to != _self.Id)
            return SendNowOrLater(to, message);
        _messagesToSelf.Enqueue(message);
        return false;
    }

    private readonly LargeSends _large = new();

    private bool SendNowOrLater(ReplicaId to, ProtocolMessage message) =>
        !_large.Takes(to, message, _mesh.IsBusy(to)) && base.Send(to, message);

    private bool SendLarge()
    {
        bool sent = false;
        while (_large.Count > 0 && _large.TryTake(_mesh.IsBusy, out var to, out var message))
            sent |= base.Send(to, message);
        return sent;
    }

    public override void DropHeld(ReplicaId peer)
    {
        base.DropHeld(peer);
        _large.Drop(peer);
    }

    /// <summary>Signs a message while the disk syncs. It is not sent before its ticket is durable.</summary>
    private protected override void MakeReady(ProtocolMessage message)
    {
        if (!SignatureClaims.IsSealed(message))
            Signing(message);
    }

    private SignWork Signing(ProtocolMessage message)
    {
        if (_signing.TryGetValue(message, out var work))
            return work;
        work = new SignWork(message, _domain);
        _signing.Add(message, work);
        _signatures.Submit(work);
        return work;
    }

    /// <summary>
    /// Collects commands for an envelope (<see cref="SealWhenDue"/>), and passes other proposals to the core immediately.
    /// </summary>
    private protected override void ProposeThese(List<Proposal> proposals)
    {
        int kept = 0;
        for (int i = 0; i < proposals.Count; i++)
        {
            var p = proposals[i];
            if (p.Kind != ProposalKind.Command)
            {
                proposals[kept++] = p;
                continue;
            }
            if (
                _commands.Length > 0
                && Envelope.HeadBytes + _commands.Length + p.Payload.Length + GroupProtocol.EnvelopeBytes > _core.Options.MaxEnvelopeBytes
            )
                SealCommands();
            _commands.Sized(p.Payload.Span);
        }
        proposals.RemoveRange(kept, proposals.Count - kept);
        SealWhenDue();
        if (kept > 0)
            base.ProposeThese(proposals);
    }

    /// <summary>
    /// Seals the pending commands unless too many envelopes are in flight. Each envelope costs one signature and one verification per
    /// member, so a single write goes immediately and writes under load are batched.
    /// </summary>
    private void SealWhenDue()
    {
        while (_sealed.TryPeek(out long since) && Now.Micros - since >= LostMicros)
            _sealed.Dequeue();
        if (_commands.Length > 0 && _sealed.Count < MaxSealed)
            SealCommands();
    }

    private void SealCommands()
    {
        _signatures.Submit(new EnvelopeWork(_commands.Written.ToArray(), _domain));
        _commands.Clear();
        _sealed.Enqueue(Now.Micros);
    }

    private void OnOrdered(ulong origin)
    {
        if (origin == _self.Directory)
            _sealed.TryDequeue(out _);
    }

    /// <summary>Processes completed signature work and pending local messages. Returns false if there were none.</summary>
    private bool TakeFinished(Instant now)
    {
        Now = now;
        bool sent = SendLarge();
        bool any = _notifications.Count + _messagesToSelf.Count > 0;
        while (_notifications.TryDequeue(out var news))
            Receive(Sender.Host, news);
        while (_messagesToSelf.TryDequeue(out var own))
        {
            if (own is StateList list)
                _awaitingState.Enqueue(() => _work.Start(LookUp(list)));
            else
                Receive(_self, own);
        }
        while (_signatures.TryComplete(out var work))
        {
            any = true;
            switch (work)
            {
                case VerifyMessageWork verified:
                    _unverified.Remove(verified.From, verified.Message);
                    if (verified.IsValid)
                        Receive(verified.From, verified.Message);
                    break;
                case SignWork signing:
                    signing.IsTaken = true;
                    foreach (var to in signing.To)
                        sent |= Dispatch(to, signing.Signed!);
                    break;
                case VerifyRequestsWork asked:
                    _awaitingState.Enqueue(() => OnAsked(asked));
                    break;
                case EnvelopeWork own:
                    Propose([new Proposal(0, ProposalKind.Command, own.Envelope)]);
                    break;
            }
        }
        for (; !IsBusy && _awaitingState.TryDequeue(out var waiting); any = true)
            waiting();
        if (sent)
            FlushPeers();
        return any;
    }

    private bool Dispatch(ReplicaId to, ProtocolMessage signed)
    {
        if (to != _self.Id)
            return SendNowOrLater(to, signed);
        Receive(_self, signed);
        return false;
    }

    // ---- Apply

    public override void Observe(IApplyObserver observer) => base.Observe(_work.Observer = observer);

    bool IEntryTarget.IsBusy => _work.IsRunning;

    void IEntryTarget.Continue() => _work.Continue();

    void IEntryTarget.Apply(in EntryView entry) => _work.Start(ApplySlot(_state.Membership, _state.Apply(entry)));

    private IEnumerable<Pause> ApplySlot(Voters before, IEnumerable<Pause> commands)
    {
        foreach (var pause in commands)
            yield return pause;
        if (_state.Membership != before)
        {
            RegisterKeys(_state.Membership.Latest.Configuration);
            Receive(Sender.Host, new MembershipChanged(_state.Membership));
        }
        if (_sessions.AppliedIndex % _core.Options.CheckpointEvery != 0)
            yield break;
        foreach (var pause in _state.HashChanges())
            yield return pause;
        if (_state.Reach(out var reached))
            BeginSnapshot();
        Receive(Sender.Host, new CheckpointReached(reached, _state.Membership));
    }
}
