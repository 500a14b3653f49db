using System.Globalization;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>A request of a lock holder to the store.</summary>
/// <param name="NewBalance">The balance to write, or null for a read.</param>
internal sealed record AccountCall(Participant Client, long Token, int? NewBalance)
{
    public bool IsAnswered { get; set; }

    /// <summary>Gets or sets the result of a read that has succeeded.</summary>
    public int? ReadBalance { get; set; }
}

/// <summary>
/// The resource that the lock protects: a service that keeps a balance in a map. With a fence, it passes each caller's token to the
/// member, which decides whether the request proceeds.
/// </summary>
internal sealed class AccountStore(SimulatedCluster simulation, LockService service, bool isFenced)
    : ClientParticipant(simulation, "Account")
{
    public const int Deposit = 10;
    public const string Invariant = "NoLostDeposit";

    private const int OpeningBalance = 100;
    private const string Balance = "balance";

    private int _writes;
    private long _passedToken;

    public static MapChange Opening => LessonMap.Set(Balance, $"{OpeningBalance}");

    public override ParticipantKind Kind => ParticipantKind.Resource;
    public override bool CanCrash => false;

    /// <summary>Describes the account, and records a wrong balance as a violation in the frame that first shows it.</summary>
    protected override MemberState DescribeRunning()
    {
        if (service.RootRows is not { } rows)
            return new("unavailable", Tone.Warning, [], []);
        var entries = LessonMap.EntriesIn(rows);
        int balance = NumberOf(entries.Single(static entry => entry.Key == Balance));
        int deposits = entries.Count - 1;
        Field[] fence = isFenced ? [("highestToken", LockService.TextOf(_passedToken))] : [];
        Field[] fields = [(Balance, balance), ("deposits", deposits), .. fence];
        if (balance == OpeningBalance + (deposits * Deposit))
            return new("correct", Tone.Ok, fields, []);
        World.Cluster.Violate(Invariant, $"the balance is {balance} after {deposits} deposits");
        return new("corrupted", Tone.Error, fields, []);
    }

    /// <summary>Returns the message that carries a call.</summary>
    public MessageContent Describe(AccountCall call) =>
        new(call.NewBalance is null ? "Get" : "Set", $"{call.NewBalance} {(isFenced ? "#" + LockService.TextOf(call.Token) : "")}".Trim());

    public void Serve(AccountCall call) => Begin(Answer(call));

    private static int NumberOf(MapEntry entry) => int.Parse(entry.Value, CultureInfo.InvariantCulture);

    private IEnumerable<Step> Answer(AccountCall call)
    {
        var result = call.NewBalance is { } balance ? Write(call.Token, balance) : Read(call.Token);
        yield return result.IsOver;
        if (result.IsDone)
        {
            _passedToken = call.Token;
            call.ReadBalance = call.NewBalance is null ? NumberOf(LessonMap.EntryOf(Balance, result)) : null;
        }
        else if (result.Code == AnswerCode.Fenced)
            Report("fenced", Tone.Warning, call.Client.Name, LockService.TextOf(call.Token));
        yield return Send(call.Client, Replies.To(result, $"{call.ReadBalance}"));
        call.IsAnswered = true;
    }

    private CallResult Read(long token) => Caller.Ask(0, PrimitiveKind.Map, LessonMap.Name, (byte)DataOperation.Get, w =>
        {
            WriteFence(w, token);
            w.Sized(LessonMap.BytesOf(Balance));
        });

    /// <summary>Sets the balance, and records the deposit in an entry of its own, by which the page detects a wrong balance.</summary>
    private CallResult Write(long token, int balance)
    {
        MapChange[] changes = [LessonMap.Set(Balance, $"{balance}"), LessonMap.Set($"deposit{++_writes}", $"{Deposit}")];
        return Caller.Do(0, PrimitiveKind.Map, LessonMap.Name, (byte)DataOperation.Change, w =>
        {
            WriteFence(w, token);
            w.Int32(changes.Length);
            foreach (var change in changes)
                new DataChange
                {
                    Action = change.Action,
                    Key = change.Key,
                    Value = change.Value,
                }.Write(w);
        });
    }

    private void WriteFence(ByteWriter into, long token) =>
        new FenceMark
        {
            Kind = isFenced ? PrimitiveKind.Lock : default,
            Name = LockService.LockName,
            Token = token,
        }.Write(into);
}
