using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Keeps the rows of the client's registrations in existence by creating them again in each new session.</summary>
internal sealed class RegistrationTracker(SessionChannel channel, CallTimeouts timeouts, CommandWindow commands)
{
    private readonly List<Registration> _registrations = [];

    /// <summary>Gets the time at which <see cref="RetryDelayed"/> is due.</summary>
    public long RetryAt { get; private set; } = Instant.Never;

    /// <summary>Creates the row, and then calls <see cref="Registration.OnCreated"/> or <see cref="Registration.OnRefused"/>.</summary>
    public void Register(Registration registration)
    {
        if (channel.IsClosed)
        {
            registration.OnUnavailable("");
            return;
        }
        _registrations.Add(registration);
        registration.IsTracked = true;
        registration.IsCreated = false;
        registration.WaitsIndefinitely |= registration.WasCreated;
        timeouts.Start(registration);
        Create(registration);
    }

    /// <summary>Writes the row's new value. If a command is pending, this happens after its answer (primitives.md §20).</summary>
    public void Update(Registration registration)
    {
        if (registration is { IsTracked: true, IsCreated: true, CurrentCommand: null, HasNewValue: true })
            Create(registration);
    }

    /// <summary>Removes the row. The client retries until a member has confirmed it or the session ends.</summary>
    public void Unregister(Registration registration)
    {
        if (!registration.IsTracked || registration.IsUnregistering)
            return;
        timeouts.Stop(registration);
        registration.IsUnregistering = true;
        if (registration.CurrentCommand is null)
            Remove(registration);
        else if (registration.CurrentCommand.Number == 0 && !registration.IsCreated)
            Discard(registration); // nothing was sent
        // Otherwise the row is removed when the answer to its creation arrives, which has the version that the removal needs.
    }

    private void Create(Registration registration)
    {
        registration.CurrentCommand = new CreateCommand(this, registration);
        commands.Enqueue(registration.CurrentCommand);
    }

    private void Remove(Registration registration)
    {
        registration.CurrentCommand = new RemoveCommand(this, registration);
        commands.Enqueue(registration.CurrentCommand);
    }

    private void OnCreateAnswer(Registration registration, long version, AnswerCode code, ref ByteReader rest)
    {
        registration.CurrentCommand = null;
        if (code != AnswerCode.Done && registration.IsCreated)
        {
            registration.OnUpdateRefused(code, rest.Text());
            if (registration.IsUnregistering)
                Remove(registration);
            return;
        }
        if (code == AnswerCode.NoRoom && registration.WasCreated && !registration.IsUnregistering)
        {
            if (!registration.IsDelayed)
                registration.OnDelayed(rest.Text());
            registration.IsDelayed = true;
            RetryAt = Math.Min(RetryAt, channel.Now + ClientLimits.MaxBackoffMicros);
            return;
        }
        registration.IsDelayed = false;
        if (code != AnswerCode.Done)
        {
            registration.OnRefused(code, rest.Text());
            Discard(registration);
            return;
        }
        registration.IsCreated = true;
        registration.WasCreated = true;
        registration.Version = version;
        if (registration.IsUnregistering)
        {
            Remove(registration);
            return;
        }
        timeouts.Stop(registration);
        registration.OnCreated();
        Update(registration);
    }

    /// <summary>Retries the registrations that were refused because the members' disks were full.</summary>
    public void RetryDelayed()
    {
        if (RetryAt > channel.Now)
            return;
        RetryAt = Instant.Never;
        foreach (var registration in _registrations.ToArray())
            if (registration is { IsDelayed: true, CurrentCommand: null, IsUnregistering: false })
                Create(registration);
    }

    private void Discard(Registration registration)
    {
        if (!registration.IsTracked)
            return;
        registration.IsTracked = false;
        registration.CurrentCommand = null;
        timeouts.Stop(registration);
        _registrations.Remove(registration);
        registration.OnEnded();
    }

    /// <summary>Creates the rows again, because they were deleted with the session.</summary>
    public void OnSessionLost()
    {
        foreach (var registration in _registrations.ToArray())
        {
            registration.IsCreated = false;
            if (registration.IsUnregistering)
                Discard(registration);
            else if (registration is not ({ CurrentCommand.Number: 0 } or { CurrentCommand: null, IsHeldBack: true }))
                Create(registration);
        }
    }

    /// <summary>Creates a row that was held back.</summary>
    public void Restore(Registration registration)
    {
        registration.IsHeldBack = false;
        if (registration is { IsTracked: true, IsCreated: false, CurrentCommand: null })
            Create(registration);
    }

    public void Fail(Registration registration, string reason)
    {
        Unregister(registration);
        registration.OnUnavailable(reason);
    }

    /// <summary>Fails the registrations whose rows have never been created.</summary>
    public void FailPending(string reason)
    {
        foreach (var registration in _registrations.ToArray())
            if (registration is { WasCreated: false, IsUnregistering: false })
                Fail(registration, reason);
    }

    /// <summary>Forgets all calls without notifying them.</summary>
    public void Clear() => _registrations.Clear();

    public void Close()
    {
        foreach (var registration in _registrations.ToArray())
            Discard(registration);
    }

    /// <summary>Creates the row of a registration.</summary>
    private sealed class CreateCommand(RegistrationTracker tracker, Registration registration)
        : Command(registration.Kind, registration.Name, (byte)DataOperation.Change)
    {
        internal override bool IsWanted => registration.CurrentCommand == this;

        protected internal override bool HasFenceEnded => registration.HasFenceEnded;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into)
        {
            registration.WasSent = true;
            registration.WriteCreate(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (IsWanted)
                tracker.OnCreateAnswer(registration, Version, code, ref rest);
        }
    }

    /// <summary>Removes a registration's row if its version is unchanged.</summary>
    private sealed class RemoveCommand(RegistrationTracker tracker, Registration registration)
        : Command(registration.Kind, registration.Name, (byte)DataOperation.Change)
    {
        internal override bool IsWanted => registration.CurrentCommand == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => registration.WriteRemove(into, registration.Version);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted)
                return;
            if (code == AnswerCode.Locked)
                tracker.Remove(registration); // a transaction has held the entry for too long
            else
                tracker.Discard(registration);
        }
    }
}
