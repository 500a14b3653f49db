using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>A row that exists as long as the client runs. The session owns it, and it is created again after a lost session.</summary>
internal abstract class Registration(PrimitiveKind kind, byte[] name) : Call
{
    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;

    /// <summary>Gets or sets the pending command. Answers to other commands belong to earlier sessions.</summary>
    internal Command? CurrentCommand { get; set; }

    internal bool IsTracked { get; set; }
    internal bool IsUnregistering { get; set; }

    /// <summary>Gets or sets whether the current session has created the row.</summary>
    internal bool IsCreated { get; set; }

    /// <summary>Gets or sets whether the row was ever created. The caller then relies on it, so it is always re-created.</summary>
    internal bool WasCreated { get; set; }

    /// <summary>Gets or sets whether a command to create the row was sent, so that the row may exist although no answer came.</summary>
    internal bool WasSent { get; set; }

    /// <summary>Gets or sets whether the registration waits for disk space on the members.</summary>
    internal bool IsDelayed { get; set; }

    /// <summary>Gets or sets whether a test keeps the row from being created again after a lost session.</summary>
    internal bool IsHeldBack { get; set; }

    /// <summary>Gets or sets the version at which the row was last written.</summary>
    internal long Version { get; set; }

    /// <summary>Gets whether the value has changed since the last <see cref="WriteCreate"/>.</summary>
    protected internal virtual bool HasNewValue => false;

    /// <summary>Writes the arguments of the <see cref="DataOperation.Change"/> that creates the row.</summary>
    protected internal abstract void WriteCreate(ByteWriter into);

    /// <summary>Writes the arguments that remove the row if it still has this version. Otherwise another client owns it by now.</summary>
    protected internal abstract void WriteRemove(ByteWriter into, long version);

    /// <summary>Reports that the row was created or updated.</summary>
    protected internal abstract void OnCreated();

    /// <summary>Reports once that full disks prevent re-creating the row. <see cref="OnCreated"/> follows when it succeeds.</summary>
    protected internal virtual void OnDelayed(string reason) { }

    /// <summary>Reports that the members rejected a new value. The row and its registration remain.</summary>
    protected internal virtual void OnUpdateRefused(AnswerCode code, string reason) { }

    /// <summary>Reports that the members rejected the row, which ends the registration.</summary>
    protected internal abstract void OnRefused(AnswerCode code, string reason);

    /// <summary>Reports that the registration has ended, as after <see cref="RegistrationTracker.Unregister"/> or disposal.</summary>
    protected internal abstract void OnEnded();
}
