using System.Threading.Channels;

namespace Quorate.Client.StateMachines;

/// <summary>A command whose caller waits. The task completes with its outcome, and fails if the command has none.</summary>
internal sealed class PendingCommand(ReadOnlyMemory<byte> bytes, object? decoded, CancellationToken token)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public object? Decoded => decoded;

    public ReadOnlyMemory<byte> Bytes => bytes;

    public bool IsCanceled => token.IsCancellationRequested;

    public (object? Result, Exception? Thrown)? Outcome { get; set; }
}

/// <summary>Appends a copy's commands in order. Those that arrive before a record is applied share the next one.</summary>
internal sealed class CommandSender(MachineCopy copy, CopyRoster roster, MachineUpkeep upkeep)
{
    private const int RecordBytes = 64 * 1024;

    /// <summary>Another copy can hold the lock, or fill the log again before this one has used the freed memory.</summary>
    private const int AttemptsWhenFull = 4;
    private readonly Channel<PendingCommand> _queue = Channel.CreateUnbounded<PendingCommand>(
        new() { SingleReader = true, AllowSynchronousContinuations = true }
    );

    private readonly Func<Task> _readAgain = upkeep.ReadAgainAsync;

    public void Enqueue(PendingCommand command) =>
        ObjectDisposedException.ThrowIf(!_queue.Writer.TryWrite(command), typeof(QuorateStateMachine<>));

    public void Close() => _queue.Writer.TryComplete();

    public async Task RunAsync()
    {
        while (await _queue.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            var (id, commands) = (Guid.NewGuid(), new List<PendingCommand>());
            try
            {
                var state = copy.State ?? await copy.CatchUpAsync(CancellationToken.None).ConfigureAwait(false);
                copy.ThrowIfStopped();
                var (version, check) = await roster.PrepareRecordAsync(state, _readAgain).ConfigureAwait(false);
                Take(commands, RecordBytes);
                commands.RemoveAll(command => Refuses(check, command));
                if (commands.Count > 0)
                    await CompleteAsync(id, commands, state, await AppendAsync(id, commands, version).ConfigureAwait(false))
                        .ConfigureAwait(false);
                if ((commands.Count > 1 || _queue.Reader.TryPeek(out _)) && SynchronizationContext.Current is null)
                    await Task.Yield(); // lets the callers that continue now join the next record
            }
            catch (Exception failure)
            {
                // Commands behind an outage would otherwise wait for one timeout per record.
                if (commands is [] || failure is QuorateUnavailableException { IsOutage: true })
                    Take(commands, long.MaxValue);
                End(id, commands, failure is OutOfMemoryException ? Unknown(failure.Message) : failure);
            }
        }
    }

    private void Take(List<PendingCommand> into, long maxBytes)
    {
        for (long bytes = 0; bytes < maxBytes && _queue.Reader.TryRead(out var next); bytes += next.Bytes.Length)
            if (!next.IsCanceled)
                into.Add(next);
    }

    private bool Refuses(CommandCheck check, PendingCommand command) =>
        check.FindUnknown(command.Bytes.Span) is var (name, other)
        && command.TrySetException(
            new QuorateUnavailableException(
                $"Cannot execute this command on {copy.Store} yet: the open copy {other} does not know "
                    + $"\"{name.TrimStart('.', '$')}\". Try again when all copies run this release."
            )
        );

    private async Task<long> AppendAsync(Guid id, List<PendingCommand> commands, int version)
    {
        var record = new MachineRecord(id, version, copy.Store.Client.TestTime, copy.Class.Build) { IsTest = copy.Store.Client.IsInMemory };
        record.Commands.AddRange(commands.Select(static command => command.Bytes));
        copy.Sent[id] = commands;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await copy.Store.Log.AppendAsync(record.ToBytes()).ConfigureAwait(false);
            }
            catch (QuorateUnavailableException refusal) when (refusal.IsFull && attempt < AttemptsWhenFull)
            {
                if (!await upkeep.TryFreeMemoryAsync().ConfigureAwait(false))
                    throw;
            }
        }
    }

    /// <summary>Returns the outcomes once local queries see the commands.</summary>
    private async Task CompleteAsync(Guid id, List<PendingCommand> commands, MachineState state, long position)
    {
        (copy.HasWritten, copy.IsInUse, copy.NeedsSpace) = (true, true, false);
        try
        {
            if (!await copy.ReachesAsync(state, position, CancellationToken.None).ConfigureAwait(false) || commands[^1].Outcome is null)
                await copy.CatchUpAsync(CancellationToken.None).ConfigureAwait(false);
            End(id, commands, commands[^1].Outcome is null ? Unknown("This copy has loaded a later snapshot, or restored data.") : null);
        }
        catch (Exception failure)
        {
            End(id, commands, Unknown(failure.Message));
        }
    }

    private void End(Guid id, List<PendingCommand> commands, Exception? failure)
    {
        copy.Sent.TryRemove(id, out _);
        foreach (var command in commands)
            _ = failure is null ? command.TrySetResult() : command.TrySetException(failure);
    }

    private QuorateOutcomeUnknownException Unknown(string reason) =>
        new($"The outcome of a command of {copy.Store} is unknown. It takes effect once or not at all; check before you retry. {reason}");
}
