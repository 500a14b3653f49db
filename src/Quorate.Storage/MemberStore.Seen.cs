namespace Quorate.Storage;

/// <summary>Saves the progress of the other members' directories in the background, one write at a time.</summary>
internal sealed partial class MemberStore
{
    private SaveIdentityWork? _saving;
    private DiskException? _unsaved;

    /// <summary>
    /// Abandons the directory id, whose promises can no longer be relied on, so that the next start uses a new one (storage.md §2.1).
    /// Returns false while a write is in progress; the caller must retry.
    /// </summary>
    public bool TryAbandonDirectory(IRandomSource source)
    {
        if (_saving is not null) return false;
        Identity.Regenerate(source);
        return true;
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
        if (work.Failure is { } failure)
        {
            _unsaved = failure;
            _eventLog.Log(LogEvent.DiskFailed, 3, $"the identity could not be written: {failure.Message}; this member stops");
        }
        else Identity.Seen.Saved = ((SaveIdentityWork)work).Version;
        return true;
    }
}
