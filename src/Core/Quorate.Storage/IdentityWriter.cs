namespace Quorate.Storage;

/// <summary>Writes the identity file of a running member, one write at a time. A failed write stops the member.</summary>
internal sealed class IdentityWriter(IDisk disk, string path, IdentityFile identity, IEventLog eventLog)
{
    private SaveIdentityWork? _saving;

    public bool IsSaving => _saving is not null;

    public DiskException? Failed { get; private set; }

    /// <summary>
    /// Abandons the directory id, whose promises can no longer be relied on, so that the next start uses a new one (storage.md §2.1).
    /// Returns false if the write fails, or if another write is in progress and the caller must retry.
    /// </summary>
    public bool TryAbandonDirectory(IRandomSource source)
    {
        if (IsSaving)
            return false;
        try
        {
            identity.Regenerate(source);
            return true;
        }
        catch (DiskException failure)
        {
            Fail(failure);
            return false;
        }
    }

    /// <summary>Raises the directory's format to what is in use, so that older releases refuse it.</summary>
    public void RaiseFormat(RulesLevel rules, bool usesGroups)
    {
        try
        {
            if (rules > identity.Rules)
                identity.MarkRules(rules);
            if (usesGroups)
                identity.MarkGroups();
        }
        catch (DiskException failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Sets <see cref="IdentityFile.Wait"/>. It does nothing during another write, so the caller repeats it.</summary>
    public void SaveWait(ClusterWait wait)
    {
        if (IsSaving || identity.Wait == wait)
            return;
        try
        {
            identity.MarkWait(wait);
        }
        catch (DiskException failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Saves the progress of the other members' directories in the background.</summary>
    public void SaveSeen()
    {
        if (IsSaving || !identity.Formed || identity.Seen.Saved == identity.Seen.Version)
            return; // bootstrap saves it
        _saving = identity.BeginSave(path);
        disk.Submit(DiskQueue.Reads, _saving); // snapshot writes do not delay this queue
    }

    /// <summary>Handles finished disk work. Returns false if the work belongs to another writer.</summary>
    public bool Complete(DiskWork work)
    {
        if (work != _saving)
            return false;
        _saving = null;
        if (work.Failure is { } failure)
            Fail(failure);
        else
            identity.Seen.Saved = ((SaveIdentityWork)work).Version;
        return true;
    }

    private void Fail(DiskException failure)
    {
        Failed = failure;
        eventLog.Log(LogEvent.DiskFailed, Severity.Error, $"the identity file could not be written: {failure.Message}; this member stops");
    }
}
