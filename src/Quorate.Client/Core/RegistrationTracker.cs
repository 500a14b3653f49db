using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Keeps the rows of the client's registrations in existence by creating them again in each new session.</summary>
internal sealed class RegistrationTracker(SessionChannel channel, CallTimeouts timeouts, CommandWindow commands)
{
    private readonly List<Registration> _registrations = [];

    /// <summary>Gets the time at which <see cref="RetryDelayed"/> is due.</summary>
    public long RetryAt { get; private set; } = Instant.Never;

    /// <summary>Creates the row, and then calls <see cref="Registration.OnMade"/> or <see cref="Registration.OnRefused"/>.</summary>
    public void Register(Registration registration)
    {
        if (channel.IsClosed)
        {
            registration.OnUnavailable("");
            return;
        }
        _registrations.Add(registration);
        registration.IsKnown = true;
        registration.WaitsIndefinitely |= registration.WasThere;
        timeouts.Start(registration);
        Create(registration);
    }

    /// <summary>Removes the row. The client retries until a member has confirmed it or the session ends.</summary>
    public void Unregister(Registration registration)
    {
        if (!registration.IsKnown || registration.IsLeaving) return;
        timeouts.Stop(registration);
        registration.IsLeaving = true;
        if (registration.Current is null) Remove(registration);
        else if (registration.Current.Number == 0 && !registration.IsThere) Discard(registration); // nothing was sent
        // Otherwise the row is removed when the answer to its creation arrives, which has the version that the removal needs.
    }

    private void Create(Registration registration) => commands.Enqueue(registration.Current = new CreateCommand(this, registration));

    private void Remove(Registration registration) => commands.Enqueue(registration.Current = new RemoveCommand(this, registration));

    private void OnCreateAnswer(Registration registration, long version, AnswerCode code, ref ByteReader rest)
    {
        registration.Current = null;
        if (code == AnswerCode.NoRoom && registration.WasThere && !registration.IsLeaving)
        {
            if (!registration.IsDelayed) registration.OnDelayed(rest.Text());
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
        (registration.IsThere, registration.WasThere, registration.Version) = (true, true, version);
        if (registration.IsLeaving) Remove(registration);
        if (registration.IsLeaving) return;
        timeouts.Stop(registration);
        registration.OnMade();
    }

    /// <summary>Retries the registrations that were refused because the members' disks were full.</summary>
    public void RetryDelayed()
    {
        if (RetryAt > channel.Now) return;
        RetryAt = Instant.Never;
        foreach (var registration in _registrations.ToArray())
            if (registration is { IsDelayed: true, Current: null, IsLeaving: false }) Create(registration);
    }

    private void Discard(Registration registration)
    {
        if (!registration.IsKnown) return;
        registration.IsKnown = false;
        registration.Current = null;
        timeouts.Stop(registration);
        _registrations.Remove(registration);
        registration.OnGone();
    }

    /// <summary>Creates the rows again, because they were deleted with the session.</summary>
    public void OnSessionLost()
    {
        foreach (var registration in _registrations.ToArray())
        {
            registration.IsThere = false;
            if (registration.IsLeaving) Discard(registration);
            else if (registration.Current is not { Number: 0 }) Create(registration);
        }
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
            if (registration is { WasThere: false, IsLeaving: false }) Fail(registration, reason);
    }

    public void Close()
    {
        foreach (var registration in _registrations.ToArray()) Discard(registration);
    }

    /// <summary>Creates a registration's row.</summary>
    private sealed class CreateCommand(RegistrationTracker tracker, Registration registration)
        : Command(registration.Kind, registration.Name, (byte)DataOperation.Change)
    {
        internal override bool IsWanted => registration.Current == this;

        protected internal override bool IsFenceOver => registration.IsFenceOver;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into)
        {
            registration.WasSent = true;
            registration.WriteMaking(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (IsWanted) tracker.OnCreateAnswer(registration, Version, code, ref rest);
        }
    }

    /// <summary>Removes a registration's row if its version is unchanged.</summary>
    private sealed class RemoveCommand(RegistrationTracker tracker, Registration registration)
        : Command(registration.Kind, registration.Name, (byte)DataOperation.Change)
    {
        internal override bool IsWanted => registration.Current == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => registration.WriteRemoving(into, registration.Version);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            if (code == AnswerCode.Locked) tracker.Remove(registration); // a transaction has held the entry for too long
            else tracker.Discard(registration);
        }
    }
}
