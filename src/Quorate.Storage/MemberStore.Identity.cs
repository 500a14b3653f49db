namespace Quorate.Storage;

/// <summary>Writes the identity file of a running member, one write at a time.</summary>
internal sealed partial class MemberStore
{
    private SaveIdentityWork? _saving;
    private DiskException? _unsaved;

    /// <summary>
    /// Abandons the directory id, whose promises can no longer be relied on, so that the next start uses a new one (storage.md §2.1).
    /// Returns false while a write is in progress, and the caller must retry; or if the write fails, which stops the member.
    /// </summary>
    public bool TryAbandonDirectory(IRandomSource source)
    {
        if (_saving is not null) return false;
        try
        {
            Identity.Regenerate(source);
            return true;
        }
        catch (DiskException failure)
        {
            OnIdentityWriteFailed(failure);
            return false;
        }
    }

    /// <summary>Raises the directory's format to what is in use, so that older releases refuse it.</summary>
    private void RaiseFormat()
    {
        try
        {
            if (_rules > Identity.Rules) Identity.MarkRules(_rules);
            if (UsesGroups) Identity.MarkGroups();
        }
        catch (DiskException failure)
        {
            OnIdentityWriteFailed(failure);
        }
    }

    private void OnIdentityWriteFailed(DiskException failure)
    {
        _unsaved = failure;
        _eventLog.Log(LogEvent.DiskFailed, 3, $"the identity could not be written: {failure.Message}; this member stops");
    }

    private void SaveSeen()
    {
        if (_saving is not null || !Identity.Formed || Identity.Seen.Saved == Identity.Seen.Version) return; // formation saves it
        _saving = Identity.BeginSave(StorePaths.Identity(_root));
        _disk.Submit(DiskQueue.Reads, _saving); // snapshot writes do not delay this queue
    }

    private bool CompleteIdentitySave(DiskWork work)
    {
        if (work != _saving) return false;
        _saving = null;
        if (work.Failure is { } failure) OnIdentityWriteFailed(failure);
        else Identity.Seen.Saved = ((SaveIdentityWork)work).Version;
        return true;
    }
}
