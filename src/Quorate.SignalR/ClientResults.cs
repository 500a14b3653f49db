using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Quorate.Integrations;

namespace Quorate.SignalR;

/// <summary>
/// Tracks invocations that wait for a client's result. If the caller is on another server, the client's server passes the result on without
/// parsing it. The exceptions and their messages are those of SignalR's own lifetime managers.
/// </summary>
internal sealed class ClientResults(Backplane backplane, OwnerRequests owners, IHubProtocolResolver protocols) : IInvocationBinder
{
    private const string Canceled = "Invocation canceled by the server.";
    private const string Disconnected = "Connection disconnected.";

    private static readonly TimeSpan s_ownerCheckInterval = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, Invocation> _pending = new();

    public Type? TypeOf(string invocationId) => _pending.GetValueOrDefault(invocationId)?.Type;

    /// <summary>Ends an invocation. A late or repeated result is ignored.</summary>
    public void Complete(string connectionId, CompletionMessage result)
    {
        if (!_pending.TryGetValue(result.InvocationId!, out var invocation))
            return;
        if (invocation.ConnectionId != connectionId)
            throw new InvalidOperationException($"Connection ID '{connectionId}' is not valid for invocation ID '{result.InvocationId}'.");
        invocation.Result.TrySetResult(result);
    }

    public async Task<T> InvokeLocalAsync<T>(LocalConnection connection, Envelope invocation, CancellationToken cancellationToken) =>
        ValueOf<T>(
            await RunLocalAsync(connection, invocation, typeof(T), cancellationToken).ConfigureAwait(false)
                ?? throw new IOException($"Connection '{connection.Context.ConnectionId}' disconnected.")
        );

    public async Task<T> InvokeRemoteAsync<T>(Envelope invocation, CancellationToken cancellationToken)
    {
        var pending = _pending[invocation.Id] = new(invocation.Targets[0], typeof(T));
        var result = pending.Result.Task;
        try
        {
            if (await owners.SendAsync(invocation, cancellationToken).ConfigureAwait(false) is not { } owner)
                throw new IOException($"Connection '{pending.ConnectionId}' does not exist.");
            while (!await HasEndedAsync(result, cancellationToken).ConfigureAwait(false))
                if (await HasStoppedAsync(owner, cancellationToken).ConfigureAwait(false) && !result.IsCompleted)
                    throw new HubException(Disconnected);
            return ValueOf<T>((await result.ConfigureAwait(false))!);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new HubException(Canceled);
        }
        finally
        {
            _pending.TryRemove(invocation.Id, out _);
            if (!result.IsCompleted)
                await backplane.SendAsync(new(EnvelopeKind.Cancel, invocation.Targets) { Id = invocation.Id }).ConfigureAwait(false);
        }
    }

    /// <summary>Invokes a local client for another server, and sends the result to that server.</summary>
    public async Task ForwardAsync(LocalConnection connection, Envelope invocation)
    {
        var result = await RunLocalAsync(connection, invocation, typeof(RawResult), CancellationToken.None).ConfigureAwait(false);
        var protocol = connection.Context.Protocol;
        var bytes = protocol.GetMessageBytes(result ?? CompletionMessage.WithError(invocation.Id, Disconnected));
        var reply = new Envelope(EnvelopeKind.Result, invocation.Targets) { Id = invocation.Id, Payloads = [new(protocol.Name, bytes)] };
        await backplane.SendAsync(reply).ConfigureAwait(false);
    }

    public void OnResult(Envelope result)
    {
        if (_pending.TryGetValue(result.Id, out var invocation))
            invocation.Result.TrySetResult(Parse(result.Id, result.Payloads[0]));
    }

    public void OnCancel(Envelope cancel) =>
        _pending.GetValueOrDefault(cancel.Id)?.Result.TrySetResult(CompletionMessage.WithError(cancel.Id, Canceled));

    Type IInvocationBinder.GetReturnType(string invocationId) => TypeOf(invocationId) ?? typeof(RawResult);

    IReadOnlyList<Type> IInvocationBinder.GetParameterTypes(string methodName) => throw NotAResult();

    Type IInvocationBinder.GetStreamItemType(string streamId) => throw NotAResult();

    private static InvalidDataException NotAResult() => new("The message is not a client's result.");

    private static T ValueOf<T>(CompletionMessage result) => result.HasResult ? (T)result.Result! : throw new HubException(result.Error);

    private static async Task<bool> HasEndedAsync(Task result, CancellationToken cancellationToken)
    {
        await TimeLimit.WaitAsync(result, s_ownerCheckInterval, cancellationToken).ConfigureAwait(false);
        return result.IsCompleted
            || (cancellationToken.IsCancellationRequested ? throw new OperationCanceledException(cancellationToken) : false);
    }

    /// <summary>Returns null if the client disconnected.</summary>
    private async Task<CompletionMessage?> RunLocalAsync(
        LocalConnection connection,
        Envelope invocation,
        Type type,
        CancellationToken cancellationToken
    )
    {
        var result = (_pending[invocation.Id] = new(connection.Context.ConnectionId, type)).Result;
        using var closed = connection.Closed.Register(() => result.TrySetResult(null));
        using var aborted = connection.Context.ConnectionAborted.Register(() => result.TrySetResult(null));
        using var canceled = cancellationToken.Register(() => result.TrySetResult(CompletionMessage.WithError(invocation.Id, Canceled)));
        if (!result.Task.IsCompleted)
            connection.Send(new OutgoingMessage(invocation.Payloads));
        var completion = await result.Task.ConfigureAwait(false);
        _pending.TryRemove(invocation.Id, out _);
        return completion;
    }

    private async Task<bool> HasStoppedAsync(Guid owner, CancellationToken cancellationToken)
    {
        try
        {
            return !await backplane.IsRunningAsync(owner, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException)
        {
            return false; // the result can still arrive after the outage
        }
    }

    private CompletionMessage Parse(string id, SerializedMessage payload)
    {
        var bytes = new ReadOnlySequence<byte>(payload.Serialized);
        try
        {
            return protocols.GetProtocol(payload.ProtocolName, null)?.TryParseMessage(ref bytes, this, out var message) == true
                ? (CompletionMessage)message!
                : CompletionMessage.WithError(id, $"Cannot read the client's result in the protocol '{payload.ProtocolName}'.");
        }
        catch (Exception invalid)
        {
            return CompletionMessage.WithError(id, $"Error trying to deserialize result to {TypeOf(id)?.Name}. {invalid.Message}");
        }
    }

    private sealed record Invocation(string ConnectionId, Type Type)
    {
        public TaskCompletionSource<CompletionMessage?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
