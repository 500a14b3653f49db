using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>A row that is there while this client lives: the session's own, and made again in the next one after a lost session.</summary>
internal abstract class Registration(PrimitiveKind kind, byte[] name) : Call
{
    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;

    /// <summary>What it waits for now; another command's answers are about an older session.</summary>
    internal Command? Current { get; set; }

    internal bool IsKnown { get; set; }
    internal bool IsLeaving { get; set; }

    /// <summary>This session has made the row.</summary>
    internal bool IsThere { get; set; }

    /// <summary>It was there once: its maker counts on it, and it is made again whenever it can be.</summary>
    internal bool WasThere { get; set; }

    /// <summary>A command that creates the row was sent, so the row may exist although no answer came.</summary>
    internal bool WasSent { get; set; }

    /// <summary>The members' disks are full, and it waits for room.</summary>
    internal bool IsDelayed { get; set; }

    /// <summary>At which it was made.</summary>
    internal long Version { get; set; }

    /// <summary>The arguments of the <see cref="DataOperation.Change"/> that makes the row.</summary>
    protected internal abstract void WriteMaking(ByteWriter into);

    /// <summary>Of the one that removes it when it still has this version. Else it is somebody else's by now.</summary>
    protected internal abstract void WriteRemoving(ByteWriter into, long version);

    /// <summary>The row is there, for the first time or again.</summary>
    protected internal abstract void OnMade();

    /// <summary>It cannot be made again as long as the members' disks are full. Told once; <see cref="OnMade"/> follows.</summary>
    protected internal virtual void OnDelayed(string reason) { }

    /// <summary>The members do not take it, and it is over.</summary>
    protected internal abstract void OnRefused(AnswerCode code, string reason);

    /// <summary>After <see cref="RegistrationTracker.Unregister"/>, or the end of the client: it is over.</summary>
    protected internal abstract void OnGone();
}
