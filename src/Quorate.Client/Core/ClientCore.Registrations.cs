using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Registrations: made in each session anew, removed once.</summary>
internal sealed partial class ClientCore
{
    private readonly List<Registration> _registrations = [];
    private long _makeAgainAt = Instant.Never;

    /// <summary><see cref="Registration.OnMade"/> or <see cref="Registration.OnRefused"/> follows.</summary>
    public void Register(Registration registration)
    {
        if (_closing)
        {
            registration.OnUnavailable("");
            return;
        }
        _registrations.Add(registration);
        registration.IsKnown = true;
        registration.IsPatient |= registration.WasThere;
        Await(registration);
        Make(registration);
    }

    /// <summary>As <see cref="Leave"/>: it goes on until a member knows, or the session is over.</summary>
    public void Unregister(Registration registration)
    {
        if (!registration.IsKnown || registration.IsLeaving) return;
        AwaitNoMore(registration);
        registration.IsLeaving = true;
        if (registration.Current is null) Remove(registration);
        else if (registration.Current.Number == 0 && !registration.IsThere) Forget(registration); // nothing was sent
        // Else it is removed when its making is answered, by the version that this says.
    }

    private void Make(Registration registration) => Send(registration.Current = new MakeCommand(this, registration));

    private void Remove(Registration registration) => Send(registration.Current = new RemoveCommand(this, registration));

    private void HearMade(Registration registration, long version, AnswerCode code, ref ByteReader rest)
    {
        registration.Current = null;
        if (code == AnswerCode.NoRoom && registration.WasThere && !registration.IsLeaving)
        {
            if (!registration.IsDelayed) registration.OnDelayed(rest.Text());
            registration.IsDelayed = true;
            _makeAgainAt = Math.Min(_makeAgainAt, _now.Micros + ClientLimits.LongestPauseMicros);
            return;
        }
        registration.IsDelayed = false;
        if (code != AnswerCode.Done)
        {
            registration.OnRefused(code, rest.Text());
            Forget(registration);
            return;
        }
        (registration.IsThere, registration.WasThere, registration.Version) = (true, true, version);
        if (registration.IsLeaving) Remove(registration);
        if (registration.IsLeaving) return;
        AwaitNoMore(registration);
        registration.OnMade();
    }

    /// <summary>Those that found no room on the members' disks.</summary>
    private void MakeDelayed()
    {
        if (_makeAgainAt > _now.Micros) return;
        _makeAgainAt = Instant.Never;
        foreach (var registration in _registrations.ToArray())
            if (registration is { IsDelayed: true, Current: null, IsLeaving: false }) Make(registration);
    }

    private void Forget(Registration registration)
    {
        if (!registration.IsKnown) return;
        registration.IsKnown = false;
        registration.Current = null;
        AwaitNoMore(registration);
        _registrations.Remove(registration);
        registration.OnGone();
    }

    /// <summary>The session is lost, and its rows with it.</summary>
    private void LoseRegistrations()
    {
        foreach (var registration in _registrations.ToArray())
        {
            registration.IsThere = false;
            if (registration.IsLeaving) Forget(registration);
            else if (registration.Current is not { Number: 0 }) Make(registration);
        }
    }

    private void EndRegistrations()
    {
        foreach (var registration in _registrations.ToArray()) Forget(registration);
    }

    private sealed class MakeCommand(ClientCore core, Registration registration)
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
            if (IsWanted) core.HearMade(registration, Version, code, ref rest);
        }
    }

    private sealed class RemoveCommand(ClientCore core, Registration registration)
        : Command(registration.Kind, registration.Name, (byte)DataOperation.Change)
    {
        internal override bool IsWanted => registration.Current == this;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => registration.WriteRemoving(into, registration.Version);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            if (code == AnswerCode.Locked) core.Remove(registration); // a transaction has held the entry for too long
            else core.Forget(registration);
        }
    }
}
